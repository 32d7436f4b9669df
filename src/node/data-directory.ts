import { constants } from "node:fs";
import { access, chmod, lstat, mkdtemp, readdir, realpath, rmdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";

import { makeDirectory, whyUnusable } from "../archive/make-directory.ts";
import { BlanketError, errnoOf, undefinedIf } from "../core/errors.ts";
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
const taskDirectories = ["results", "history", "datasets"];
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
const othersSearchBits = 0o011;
const stickyBit = 0o1000;

/**
 * Closes the node's own entries to other users. The directory itself keeps its mode, because it may
 * be a home or a scratch disk. Call it before opening the store: a file stays readable for whoever
 * has opened it.
 * @throws STORE_UNREADABLE if one stays open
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
  const isOpen = await isOpenToOthers(dataDirectory);
  for (const name of names) {
    const path = join(dataDirectory, name);
    const reason = await closeEntry(path, isOpen).catch((error: unknown) =>
      errnoOf(error) === "ENOENT" ? undefined : whyUnusable(error),
    );
    if (reason !== undefined) await refuseIfExposed(log, path, reason);
  }
}

/** Follows a link, as from `results` to a shared file system. Returns why it stays open, if so. */
async function closeEntry(path: string, creates: boolean): Promise<string | undefined> {
  // Whatever needs a missing directory later would create it with the usual mode.
  if (creates) await makeDirectory(path, ownerBits);
  const { mode } = await stat(path);
  if ((mode & othersBits) === 0) return undefined;
  const entry = await lstat(path);
  const isForeign = entry.uid !== 0 && entry.uid !== process.geteuid?.();
  if (entry.isSymbolicLink() && isForeign) return "it is another user's link";
  if ((mode & stickyBit) !== 0) return "its sticky bit marks it as everybody's directory";
  await chmod(path, mode & 0o7777 & ~othersBits);
  return (await isOpenToOthers(path)) ? "its file system ignores modes" : undefined;
}

async function isOpenToOthers(path: string): Promise<boolean> {
  return ((await stat(path)).mode & othersBits) !== 0;
}

/** @throws STORE_UNREADABLE */
async function refuseIfExposed(log: Log, path: string, reason: string): Promise<void> {
  const target = (await realpath(path).catch(undefinedIf("ENOENT"))) ?? path;
  if (await hasClosedParent(target)) return;
  if (!(await couldBePrivate(target)))
    return log.warn("cannot close a part of the data directory to other users", { path, reason });
  throw new BlanketError(
    "STORE_UNREADABLE",
    `other users can read ${target}, and the node cannot close it: ${reason}; let the node's user own it and run \`chmod go-rwx\` on it, or move it to a private directory.`,
    { path },
  );
}

async function hasClosedParent(path: string): Promise<boolean> {
  const parent = dirname(path);
  if (parent === path) return false;
  return ((await stat(parent)).mode & othersSearchBits) === 0 || hasClosedParent(parent);
}

/** False on a file system without modes, and where the node cannot store anything. */
async function couldBePrivate(path: string): Promise<boolean> {
  const found = await stat(path).catch(undefinedIf("ENOENT"));
  try {
    const probe = await mkdtemp(join(found?.isDirectory() ? path : dirname(path), ".probe-"));
    const hasModes = !(await isOpenToOthers(probe));
    await rmdir(probe);
    return hasModes;
  } catch (error) {
    return !["EACCES", "EPERM", "EROFS"].includes(errnoOf(error));
  }
}
