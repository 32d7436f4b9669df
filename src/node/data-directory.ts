import { constants } from "node:fs";
import { access } from "node:fs/promises";

import { makeDirectory, whyUnusable } from "../archive/make-directory.ts";
import { BlanketError } from "../core/errors.ts";

/**
 * Creates the data directory with mode 0700, because it holds the node's key and task inputs.
 * @throws STORE_UNREADABLE if it cannot be created or used
 */
export async function makeDataDirectory(path: string): Promise<void> {
  try {
    await makeDirectory(path, 0o700);
    // The trailing dot makes this fail if the path is a file.
    await access(`${path}/.`, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (error) {
    throw new BlanketError(
      "STORE_UNREADABLE",
      `cannot use the data directory ${path}: ${whyUnusable(error)}; choose another with --data.`,
      { path },
      error,
    );
  }
}
