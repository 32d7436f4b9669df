import { randomUUID } from "node:crypto";
import { chmod, lstat, readdir, rename, rm } from "node:fs/promises";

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
    // `unlock` walks by path, which another user could redirect.
    if (errnoOf(error) !== "EACCES" || isForeign(path)) throw diskFault(error, path);
    await unlock(Buffer.from(path));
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

async function unlock(path: Buffer): Promise<void> {
  const found = await lstat(path).catch(() => undefined);
  if (found === undefined || !found.isDirectory()) return;
  try {
    await chmod(path, 0o700);
    for (const name of await readdir(path, "buffer")) {
      await unlock(Buffer.concat([path, Buffer.from("/"), name]));
    }
  } catch {
    // The second removal reports anything that is still locked.
  }
}
