import { execFile } from "node:child_process";
import * as fs from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { promisify } from "node:util";

import { diskFault, ifExists } from "../../adapters/files-disk/fault.ts";
import { findWritable } from "../../config/writable.ts";
import { asUser, type RunUser } from "../../contract/keeper/as-user.ts";
import { BlanketError } from "../../core/errors.ts";
import type { Log } from "../../ports/log.ts";
import { type LocalUsers, refusedSetting } from "./local-users.ts";

/** The task user's group may pass through the directory, but not list it. */
const passable = 0o710;
/** With accounts, everybody may. */
const passableByAll = 0o711;

const passedThrough = ["history", "datasets"];

/** A node can be built twice in one process. */
let originalUmask: number | undefined;

/**
 * Call it before opening the store, whose files a process of that user would inherit.
 * @throws CONFIG_INVALID
 */
export async function checkTaskUser(
  log: Log,
  dataDirectory: string,
  { taskUser: account, taskUserFound }: LocalUsers,
): Promise<void> {
  if (account === undefined || taskUserFound !== undefined) return;
  await assertLinksProtected(account.name);
  const parents = [dataDirectory, await fs.realpath(dataDirectory)].flatMap(parentsOf);
  await checkParents(log, account.name, { ...account, umask: 0o077 }, [...new Set(parents)]);
}

/**
 * A task from before `accounts` could have replaced `results` or `store` with a link to its own
 * directory. @throws CONFIG_INVALID
 */
export async function assertNoForeignLinks(dataDirectory: string): Promise<void> {
  const directory = await fs.realpath(dataDirectory);
  for (const entry of await fs.readdir(directory, { withFileTypes: true })) {
    if (!entry.isSymbolicLink()) continue;
    const path = join(directory, entry.name);
    const writable = findWritable(resolve(directory, await fs.readlink(path)));
    if (writable === undefined) continue;
    const message = `${path} is a link, and a user other than root can change ${writable}; with accounts, move its content to a place that is root's alone.`;
    throw new BlanketError("CONFIG_INVALID", message, { setting: "accounts" });
  }
}

/**
 * Lets tasks reach only `results/`, `history/` and `datasets/` in the data directory. From here on,
 * every file that the node or its keeper creates is private; tasks get the original umask. Call it
 * while holding the store's lock, so that it cannot affect a running node.
 * @throws STORE_UNAVAILABLE
 */
export async function admitTaskUser(
  dataDirectory: string,
  { taskUser: account, taskUserFound, isListed }: LocalUsers,
): Promise<RunUser | undefined> {
  const fault = (error: unknown): never => {
    throw diskFault(error, dataDirectory);
  };
  if (account === undefined) return close(dataDirectory).then(() => undefined, fault);
  const { userId, groupId, groupIds } = account;
  originalUmask ??= process.umask(0o077);
  const user = { userId, groupId, groupIds, umask: originalUmask };
  // A stand-in must not take the directories from the tasks that are still running.
  if (taskUserFound === undefined)
    await open(dataDirectory, user, isListed !== undefined).catch(fault);
  return user;
}

/** Without this setting, a task could link one of root's files into its directory. */
async function assertLinksProtected(name: string): Promise<void> {
  const value = await fs.readFile("/proc/sys/fs/protected_hardlinks", "utf8").catch(() => "");
  if (value.trim() === "1") return;
  const why = "this kernel lets users hard-link any file; run `sysctl fs.protected_hardlinks=1`";
  throw refusedSetting("task_user", name, why);
}

/** From the root down. */
function parentsOf(path: string): readonly string[] {
  const parent = dirname(path);
  return parent === path ? [] : [...parentsOf(parent), parent];
}

/** Prints a letter for each directory: denied, writable or fine. */
const probe = `for d; do if ! [ -x "$d" ]; then printf d
elif [ -O "$d" ] || { [ -w "$d" ] && ! [ -k "$d" ]; }; then printf w; else printf f; fi; done`;

/** Asks as the user, which respects access control lists and proves that tasks can be started. */
async function checkParents(log: Log, name: string, user: RunUser, parents: readonly string[]) {
  const command = { argv: ["/bin/sh", "-c", probe, "sh", ...parents], environment: { LANG: "C" } };
  const { argv, environment: env } = asUser(user, command);
  const { stdout } = await promisify(execFile)(argv[0] ?? "", argv.slice(1), { env }).catch(
    (error: { readonly stderr?: string; readonly message: string }) => {
      const cause = error.stderr?.split("\n")[0] || error.message;
      const why = `commands cannot be started as that user (${cause}); this needs setpriv from util-linux, env from GNU coreutils, and the right to change users`;
      throw refusedSetting("task_user", name, why);
    },
  );
  const denied = parents[stdout.indexOf("d")];
  if (denied !== undefined) {
    const why = `that user cannot enter ${denied}, which contains the data directory; choose another with --data, such as /var/lib/blanket`;
    throw refusedSetting("task_user", name, why);
  }
  const directory = parents[stdout.indexOf("w")];
  if (directory === undefined) return;
  log.warn("tasks could replace the data directory, because task_user can write to a parent", {
    directory,
  });
}

/** The contents become private first, because they may date from a node without a task user. */
async function open(dataDirectory: string, user: RunUser, hasAccounts: boolean): Promise<void> {
  const results = join(dataDirectory, "results");
  await fs.mkdir(results, { recursive: true });
  for (const name of await fs.readdir(dataDirectory)) {
    const path = join(dataDirectory, name);
    const found = await fs.lstat(path).catch(() => undefined);
    if (found === undefined || found.isSymbolicLink() || path === results) continue;
    if (found.uid !== 0) await fs.lchown(path, 0, 0);
    // Shells and tasks that outlive a restart still pass through these.
    const mode = found.mode & (passedThrough.includes(name) ? 0o711 : 0o700);
    if ((found.mode & 0o777) !== mode) await fs.chmod(path, mode);
  }
  if (hasAccounts && (await modeOf(results)) !== passableByAll) {
    // First, so that its former owner cannot swap an entry for a link.
    await fs.chown(results, 0, user.groupId);
    await fs.chmod(results, passable);
    for (const name of ["results", ...passedThrough])
      await closeEntries(join(dataDirectory, name), user);
  }
  for (const path of [results, dataDirectory]) {
    // systemd gives a whole StateDirectory to root if its top has another group.
    await fs.chown(path, 0, hasAccounts ? 0 : user.groupId);
    await fs.chmod(path, hasAccounts ? passableByAll : passable);
  }
}

/** Work from before accounts may be readable by all, or belong to the person who ran the node. */
async function closeEntries(directory: string, { userId }: RunUser): Promise<void> {
  for (const name of (await ifExists(directory, fs.readdir(directory))) ?? []) {
    const path = join(directory, name);
    // The keeper may move a log meanwhile.
    const found = await ifExists(path, fs.lstat(path));
    if (found === undefined || found.isSymbolicLink()) continue;
    if (found.uid !== 0 && found.uid !== userId) await ifExists(path, fs.lchown(path, 0, 0));
    if ((found.mode & 0o077) !== 0) await ifExists(path, fs.chmod(path, found.mode & 0o700));
  }
}

/** Undefined unless root owns the path. */
async function modeOf(path: string): Promise<number | undefined> {
  const found = await ifExists(path, fs.stat(path));
  return found?.uid === 0 ? found.mode & 0o777 : undefined;
}

/** Undoes `open` after `task_user` was removed, because new files are no longer private. */
async function close(dataDirectory: string): Promise<void> {
  const results = join(dataDirectory, "results");
  const modes = await Promise.all([dataDirectory, results].map(modeOf));
  if (modes.every((mode) => mode === passable || mode === passableByAll))
    await fs.chmod(dataDirectory, 0o700);
  // That mode says that all entries are private.
  if (modes[1] === passableByAll) await fs.chmod(results, passable);
}
