import { randomUUID } from "node:crypto";
import { rename, rm } from "node:fs/promises";

import { unlockTree } from "../../archive/locked-tree.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import { diskFault } from "./fault.ts";
import { isForeign, removeForeign } from "./other-user.ts";

/**
 * Deletes a file or a directory tree, if it exists. If permission is denied, it first makes the
 * directories writable, because tasks leave read-only ones, such as Go's module cache.
 */
export async function removeTree(path: string): Promise<void> {
  try {
    await removeOnce(path);
  } catch (error) {
    // `unlockTree` walks by path, which another user could redirect.
    if (errnoOf(error) !== "EACCES" || isForeign(path)) throw diskFault(error, path);
    await unlockTree(Buffer.from(path));
    await removeOnce(path).catch((second: unknown) => {
      throw diskFault(second, path);
    });
  }
}

/**
 * Deletes a task's directory, or moves it aside if it contains another user's files, such as a
 * container's, because another task may need the path. Returns the new path if it was moved.
 */
export async function removeOrMove(path: string): Promise<string | undefined> {
  try {
    await removeTree(path);
    return undefined;
  } catch (error) {
    const errno = errnoOf(error instanceof BlanketError ? error.cause : error);
    if (errno !== "EACCES" && errno !== "EPERM") throw error;
    const aside = `${path}.left-${randomUUID().slice(0, 8)}`;
    await rename(path, aside).catch(() => {
      throw error;
    });
    return aside;
  }
}

/** Retries, because a task's last process may still be writing there. */
async function removeOnce(path: string): Promise<void> {
  if (!isForeign(path)) {
    return rm(path, { recursive: true, force: true, maxRetries: 3, retryDelay: 50 });
  }
  const remove = (): Promise<void> => removeForeign(Buffer.from(path));
  return remove().catch(remove).catch(remove);
}
