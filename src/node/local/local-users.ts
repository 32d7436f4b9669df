import { findAccount, findGroupId, type Account, readUserIdMin } from "../../config/accounts.ts";
import type { NodeConfig } from "../../contract/config/config.ts";
import { type AccountList, isListed, type UnixUser } from "../../core/access/local-access.ts";
import { BlanketError } from "../../core/errors.ts";

/** The users and groups that the configuration names. */
export interface LocalUsers {
  readonly nodeUserId: number;
  readonly groupId: number | undefined;
  readonly taskUser: Account | undefined;
  /** Whether `accounts` admits the user. Absent without that setting. */
  readonly isListed?: (user: UnixUser) => boolean;
}

/** @throws CONFIG_INVALID */
export async function findLocalUsers(config: NodeConfig): Promise<LocalUsers> {
  const { localGroup, taskUser, accounts } = config;
  const nodeUserId = process.geteuid?.() ?? -1;
  const conflict = accounts.length > 0 ? conflictWithAccounts(config, nodeUserId) : undefined;
  if (conflict !== undefined) throw refusedSetting("accounts", accounts.join(", "), conflict);
  const groupId =
    localGroup === undefined
      ? undefined
      : await found("local_group", "group", localGroup, findGroupId);
  const account =
    taskUser === undefined ? undefined : await found("task_user", "user", taskUser, findAccount);
  if (account !== undefined && nodeUserId !== 0) {
    const why = "only a node that runs as root can run tasks as another user";
    throw refusedSetting("task_user", account.name, `${why}; start it as root, or remove the key`);
  }
  if (account?.userId === 0) {
    const why = "that user can read the node's keys; name an unprivileged user, or remove the key";
    throw refusedSetting("task_user", account.name, why);
  }
  const users = { nodeUserId, groupId, taskUser: account };
  if (account === undefined || accounts.length === 0) return users;
  const list = await resolveAccounts(accounts, account.userId);
  return { ...users, isListed: (user) => isListed(list, user) };
}

function conflictWithAccounts(config: NodeConfig, nodeUserId: number): string | undefined {
  if (config.insecure) return "insecure lets anybody act as an admin; remove that flag or key";
  if (config.localAccess === "all")
    return 'local_access = "all" makes every local user an admin; set it to "owner"';
  if (config.taskUser === undefined)
    return "work that belongs to no person would run as root; set task_user to an unprivileged user";
  if (Object.keys(config.allocations).length > 0)
    return "[allocations] starts temporary nodes, whose tasks could read the cluster's secret; remove that table";
  if (nodeUserId === 0) return undefined;
  return "only a node that runs as root can run tasks as other users; start it as root";
}

async function resolveAccounts(
  entries: readonly string[],
  taskUserId: number,
): Promise<AccountList> {
  const names: string[] = [];
  const groupIds: number[] = [];
  const list = { names, groupIds, taskUserId, userIdMin: readUserIdMin() };
  for (const entry of entries) {
    if (entry.startsWith("@")) {
      groupIds.push(await found("accounts", "group", entry, () => findGroupId(entry.slice(1))));
      continue;
    }
    const user = await found("accounts", "user", entry, findAccount);
    names.push(user.name);
    if (isListed(list, user)) continue;
    const what = user.userId === taskUserId ? "task_user" : `a system account (uid ${user.userId})`;
    throw refusedSetting("accounts", entry, `that is ${what}; list only people`);
  }
  return list;
}

async function found<T>(
  key: string,
  kind: "user" | "group",
  name: string,
  find: (name: string) => Promise<T | undefined>,
): Promise<T> {
  const entry = await find(name).catch((error: Error) => {
    const why = `the ${kind} cannot be looked up (${error.message.trim()}); check that getent and id work`;
    throw refusedSetting(key, name, why);
  });
  if (entry !== undefined) return entry;
  const why = `this machine has no such ${kind}; create it with ${kind}add, or fix the name`;
  throw refusedSetting(key, name, why);
}

export function refusedSetting(key: string, value: string, why: string): BlanketError {
  const verb = key === "accounts" ? "has" : "is";
  const sentence = `${key} ${verb} ${JSON.stringify(value)}, but ${why}.`;
  return new BlanketError("CONFIG_INVALID", sentence, { setting: key });
}
