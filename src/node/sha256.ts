import { hash } from "node:crypto";

import type { Hash } from "../core/ids.ts";

/** What core and contract take as their hash. */
export const sha256: Hash = (data) => hash("sha256", data, "hex");
