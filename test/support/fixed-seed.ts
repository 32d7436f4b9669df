/** Seeds every property that has no seed of its own. Otherwise fast-check draws a new one. */
import { configureGlobal } from "fast-check";

configureGlobal({ seed: Number(process.env["BLANKET_SEED"] ?? 7) });
