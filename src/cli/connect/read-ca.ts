import { readPath } from "../../config/read-setting.ts";
import { readText } from "../../config/read-text.ts";
import { BlanketError } from "../../core/errors.ts";

/**
 * Reads the CA certificates named by `--ca` or `$BLANKET_CA`.
 *
 * @throws COMMAND_INVALID
 */
export function readCa(path: string | undefined): string | undefined {
  if (path === undefined) return undefined;
  try {
    return readText(readPath(path, "--ca", "."), (why) => why);
  } catch (cause) {
    throw new BlanketError(
      "COMMAND_INVALID",
      `cannot read the CA certificates in ${path}; pass a readable PEM file with --ca or BLANKET_CA.`,
      { path },
      cause,
    );
  }
}
