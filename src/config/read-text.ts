import { readFileSync } from "node:fs";

import { BlanketError } from "../core/errors.ts";

/**
 * The text of a file that the configuration names. `sentence` makes the error's from why it can't
 * be read, such as "is not there". @throws CONFIG_INVALID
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
    const why = code === "ENOENT" ? "is not there" : `can't be read (${code})`;
    throw new BlanketError(
      "CONFIG_INVALID",
      sentence(why),
      { ...details, file: path, code },
      cause,
    );
  }
}
