import { readFileSync } from "node:fs";

import { BlanketError } from "../../core/errors.ts";

/**
 * The certificates of `--ca` or `$BLANKET_CA`, where there are any.
 *
 * @throws COMMAND_INVALID
 */
export function readCa(path: string | undefined): string | undefined {
  if (path === undefined) return undefined;
  try {
    return readFileSync(path, "utf8");
  } catch (cause) {
    throw new BlanketError(
      "COMMAND_INVALID",
      `the certificates in ${path} can't be read; name a PEM file with --ca or BLANKET_CA.`,
      { path },
      cause,
    );
  }
}
