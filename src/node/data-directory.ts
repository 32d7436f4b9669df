import { constants } from "node:fs";
import { access, chmod, lstat, readdir, stat } from "node:fs/promises";
import { join } from "node:path";

import { makeDirectory, whyUnusable } from "../archive/make-directory.ts";
import { BlanketError, errnoOf } from "../core/errors.ts";
import type { Log } from "../ports/log.ts";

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

/** With `task_user`, tasks pass through these, and `local/task-user.ts` sets their modes. */
const taskDirectories = ["results", "history"];
/** `web/` is absent, because the node serves it to everybody. */
const nodeDirectories = [
  "store",
  "blobs",
  "archive",
  "attempts",
  "containers",
  "plugins",
  "allocations",
];
/** Their writers create these with private modes, which a copy of the directory may have lost. */
const otherEntries =
  /^(?:keeper(?:\.\d+)?|node\.(?:key|log)|store\.(?:id|driver)|(?:cluster|machine|applied)\.json|removed)$/;

const ownerBits = 0o700;
const othersBits = 0o077;
const stickyBit = 0o1000;

/**
 * Closes the node's own entries to other users. The directory itself keeps its mode, because it may
 * be a home or a scratch disk. Call it before opening the store: a file stays readable for whoever
 * has opened it.
 */
export async function closeNodeEntries(log: Log, dataDirectory: string): Promise<void> {
  const others = (await readdir(dataDirectory)).filter((name) => otherEntries.test(name));
  await closeEntries(log, dataDirectory, [...nodeDirectories, ...others]);
}

/** Call it while holding the store's lock, so that it cannot lock out another node's tasks. */
export function closeTaskEntries(log: Log, dataDirectory: string): Promise<void> {
  return closeEntries(log, dataDirectory, taskDirectories);
}

async function closeEntries(log: Log, dataDirectory: string, names: readonly string[]) {
  const isOpen = ((await stat(dataDirectory)).mode & othersBits) !== 0;
  for (const name of names) {
    const path = join(dataDirectory, name);
    try {
      // Whatever needs a missing directory later would create it with the usual mode.
      if (isOpen) await makeDirectory(path, ownerBits);
      await closeEntry(path);
    } catch (error) {
      if (errnoOf(error) === "ENOENT") continue;
      // Some file systems have no modes, and a full disk must not stop the start.
      log.warn("cannot close a part of the data directory to other users", {
        path,
        reason: whyUnusable(error),
      });
    }
  }
}

/** Follows a link, as from `results` to a shared file system, unless it is another user's. */
async function closeEntry(path: string): Promise<void> {
  const entry = await lstat(path);
  const isForeign = entry.uid !== 0 && entry.uid !== process.geteuid?.();
  if (entry.isSymbolicLink() && isForeign) return;
  const { mode } = await stat(path);
  // A sticky directory, such as /scratch, is meant for everybody's files.
  if ((mode & othersBits) === 0 || (mode & stickyBit) !== 0) return;
  await chmod(path, mode & 0o7777 & ~othersBits);
}
