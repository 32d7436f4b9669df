import { createReadStream } from "node:fs";
import { access, constants, stat } from "node:fs/promises";
import { buffer } from "node:stream/consumers";

import { BlanketError, errnoOf } from "../../core/errors.ts";

const problems: Readonly<Record<string, string>> = {
  ENOENT: "does not exist",
  ENOTDIR: "is not a directory",
  EACCES: "is not accessible to the node's user",
};

/** @throws FILE_UNKNOWN if a command could not enter `path` */
export async function checkWorkingDirectory(path: string): Promise<void> {
  try {
    await access(`${path}/.`, constants.X_OK);
  } catch (error) {
    const errno = errnoOf(error) ?? "EIO";
    const problem = problems[errno] ?? `cannot be entered (${errno})`;
    throw new BlanketError(
      "FILE_UNKNOWN",
      `the working directory ${path} ${problem} on this node; fix it, or retry with another --cwd.`,
      { path },
      error,
    );
  }
}

/** A link counts only if its target exists. @throws STORE_UNAVAILABLE if that is unknown */
export async function pathExists(path: string): Promise<boolean> {
  try {
    await stat(path);
    return true;
  } catch (error) {
    const errno = errnoOf(error);
    if (errno === "ENOENT" || errno === "ENOTDIR") return false;
    const message = `cannot check whether ${path.slice(0, 200)} exists (${errno}); make sure that the node's user can reach it.`;
    throw new BlanketError("STORE_UNAVAILABLE", message, { path, errno }, error);
  }
}

export async function readStart(path: string, bytesMax: number): Promise<string> {
  try {
    // Reading a pipe would take its content away.
    if (!(await stat(path)).isFile()) return "";
    return String(await buffer(createReadStream(path, { end: bytesMax - 1 })));
  } catch (error) {
    if (errnoOf(error) === undefined) throw error;
    return "";
  }
}
