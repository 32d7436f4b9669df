import { readFileSync } from "node:fs";

import { BlanketError } from "../../core/errors.ts";

/**
 * Reads the CA certificates named by `--ca` or `$BLANKET_CA`.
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
      `cannot read the CA certificates in ${path}; pass a readable PEM file with --ca or BLANKET_CA.`,
      { path },
      cause,
    );
  }
}
