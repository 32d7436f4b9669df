import { readFileSync } from "node:fs";

import { BlanketError } from "../core/errors.ts";

/**
 * Reads a file named in the configuration. `sentence` builds the error message from a phrase such
 * as "does not exist".
 * @throws CONFIG_INVALID
 */
export function readText(
  path: string,
  sentence: (why: string) => string,
  details: Readonly<Record<string, string>> = {},
): string {
  try {
    return readFileSync(path, "utf8");
  } catch (cause) {
    const code = cause instanceof Error && "code" in cause ? String(cause.code) : "error";
    const why = code === "ENOENT" ? "does not exist" : `cannot be read (${code})`;
    throw new BlanketError(
      "CONFIG_INVALID",
      sentence(why),
      { ...details, file: path, code },
      cause,
    );
  }
}
