// What a node with `accounts` needs on its host: root, a task user, and files that only root can
// change. @see docs/sharing.md#accounts

import { chmodSync, lstatSync, readdirSync, statSync } from "node:fs";
import { dirname, join } from "node:path";

import { findAccount, findGroupId } from "../../../config/accounts.ts";
import { findWritable } from "../../../config/writable.ts";
import { counted } from "../../../present/count.ts";
import { findDenied, permissions } from "../../service/permissions.ts";
import { stateDirectory } from "../../service/unit-file.ts";
import { failure, type Settings } from "../request.ts";
import type { Changes, Owner } from "./changes.ts";
import { type Installation, run } from "./installation.ts";
import { clientOf } from "./own-node.ts";
import { daemonOf, keepersEnded } from "./processes.ts";

export const defaultTaskUser = "blanket-task";
const taskUserHome = `/var/lib/${defaultTaskUser}`;

/** The user that the node has run as so far, if it must now become root's. */
export function formerOwner(site: Installation): Owner | undefined {
  if (!site.hasAccounts) return undefined;
  const stats = statSync(site.config.dataDirectory, { throwIfNoEntry: false });
  return stats && stats.uid !== 0 ? { userId: stats.uid, groupId: stats.gid } : undefined;
}

/** Changes nothing, so that a dry run finds the same. @throws INSTALL_FAILED */
export async function checkAccounts(site: Installation, settings: Settings): Promise<void> {
  const { taskUser } = site.config;
  const willCreate = site.hasAccounts && taskUser === defaultTaskUser;
  // The node would start, but never become ready.
  if (taskUser && !willCreate) await assertExists(taskUser, "task_user");
  if (!site.hasAccounts) return;
  if (site.config.accounts.length === 0)
    throw failure(`${site.unitPath} does not use ${site.configFile}; correct its BLANKET_CONFIG.`);
  // Somebody who has left since must not prevent a repair.
  if ("accounts" in settings)
    for (const entry of site.config.accounts) await assertExists(entry, "--accounts");
  assertRootOnly(site);
  if (formerOwner(site) === undefined || daemonOf(site) === undefined) return;
  const { node, queues } = await clientOf(site).status();
  if (queues.running > 0)
    throw failure(
      `it is running ${counted(queues.running, "task")} that can read the node's keys; run \`blanket drain ${node}\` first.`,
    );
}

async function assertExists(entry: string, source: string): Promise<void> {
  const name = entry.replace(/^@/, "");
  const kind = name === entry ? "user" : "group";
  const found = kind === "user" ? await findAccount(name) : await findGroupId(name);
  if (found === undefined)
    throw failure(`it has no ${kind} ${name}; create it with ${kind}add, or fix ${source}.`);
}

function assertRootOnly({ prefix, configFile, config }: Installation): void {
  const parent = dirname(config.dataDirectory);
  // `handToRoot` takes the state directory too.
  const dataParent = parent === stateDirectory ? dirname(parent) : parent;
  for (const path of [prefix, configFile, dataParent]) {
    const open = findWritable(path);
    if (open !== undefined)
      throw failure(
        `a user other than root can change ${open}, and so take over the node; make it root's alone, or see docs/sharing-reference.md#convert-a-cluster.`,
      );
  }
  const denied = findDenied(undefined, prefix, permissions.enter);
  if (denied !== undefined)
    throw failure(`users cannot enter ${denied} to run \`blanket\`; choose another --prefix.`);
}

/** A task user with another name is the admin's to create. */
export async function createTaskUser(site: Installation, changes: Changes): Promise<void> {
  if (!site.hasAccounts || site.config.taskUser !== defaultTaskUser) return;
  if (await findAccount(defaultTaskUser)) return;
  await run("useradd", ["--system", "--user-group", "--home-dir", taskUserHome, defaultTaskUser]);
  changes.made(() => run("userdel", [defaultTaskUser]));
  changes.directory(taskUserHome, await findAccount(defaultTaskUser), 0o700);
}

/** Takes the data from the user that the node ran as. The node must be stopped. */
export async function handToRoot(
  site: Installation,
  { userId, groupId }: Owner,
  changes: Changes,
): Promise<void> {
  if (!(await keepersEnded(site)))
    throw failure(`it still runs tasks; run \`blanket drain ${site.config.name}\` first.`);
  const { dataDirectory } = site.config;
  const chown = (owner: string) =>
    run("chown", ["-RP", owner, stateDirectory, `${dataDirectory}/`]);
  changes.made(async () => {
    chmodSync(stateDirectory, 0o700);
    chmodSync(dataDirectory, 0o700);
    await chown(`${userId}:${groupId}`);
  });
  await chown("0:0");
  // It was the home of the tasks, so it may hold their credentials.
  for (const name of readdirSync(stateDirectory)) {
    const path = join(stateDirectory, name);
    const stats = lstatSync(path);
    if (!stats.isSymbolicLink()) chmodSync(path, stats.mode & 0o700);
  }
  chmodSync(stateDirectory, 0o711);
}
