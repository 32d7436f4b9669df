import { createRequire } from "node:module";

import { errnoOf } from "../../core/errors.ts";
import type { Koffi } from "../process/posix-spawner.ts";

/**
 * Loads koffi's prebuilt addon without its wrapper, which adds only deprecated functions. The
 * wrapper imports all of `node:util`, and that takes about as long as starting Node.js.
 */
export async function loadKoffi(): Promise<Koffi> {
  try {
    return createRequire(import.meta.url)(`@koromix/koffi-linux-${process.arch}`) as Koffi;
  } catch (error) {
    // It may have been built from source, or installed below `koffi`.
    if (errnoOf(error) === "MODULE_NOT_FOUND") return import("koffi");
    throw error;
  }
}
