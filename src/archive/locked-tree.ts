// Only root can empty a read-only directory, such as a data set's or Go's module cache.

import { chmod, lstat, readdir, rm } from "node:fs/promises";

import { errnoOf } from "../core/errors.ts";

/** Deletes a tree that no other user can change, such as a node's data directory, if it exists. */
export async function removeLockedTree(path: string): Promise<void> {
  const remove = () => rm(path, { recursive: true, force: true, maxRetries: 5 });
  try {
    await remove();
  } catch (error) {
    if (errnoOf(error) !== "EACCES") throw error;
    await unlockTree(Buffer.from(path));
    await remove();
  }
}

/** Makes this user's directories writable. It walks by path, which another user could redirect. */
export async function unlockTree(path: Buffer): Promise<void> {
  const found = await lstat(path).catch(() => undefined);
  if (found === undefined || !found.isDirectory() || found.uid !== process.geteuid?.()) return;
  try {
    await chmod(path, 0o700);
    for (const entry of await readdir(path, { encoding: "buffer", withFileTypes: true })) {
      if (entry.isDirectory())
        await unlockTree(Buffer.concat([path, Buffer.from("/"), entry.name]));
    }
  } catch {
    // The next removal reports anything that is still locked.
  }
}
