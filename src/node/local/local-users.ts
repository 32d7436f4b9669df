import { findAccount, findGroupId, type Account, readUserIdMin } from "../../config/accounts.ts";
import type { NodeConfig } from "../../contract/config/config.ts";
import { isListed, type UnixUser, type UnresolvedName } from "../../core/access/local-access.ts";
import { BlanketError } from "../../core/errors.ts";

/** The users and groups that the configuration names. A name that is not found admits nobody. */
export interface LocalUsers {
  readonly nodeUserId: number;
  /** The id of `local_group`, once it has been found. */
  readonly groupId: () => number | undefined;
  readonly taskUser: Account | undefined;
  /** Set if `taskUser` is only a stand-in. It resolves when `retry` has found the real one. */
  readonly taskUserFound?: Promise<void>;
  /** Whether `accounts` admits the user. Absent without that setting. */
  readonly isListed?: (user: UnixUser) => boolean;
  unresolved(): readonly UnresolvedName[];
  /** Looks those up again, and returns the ones that it has found. Never rejects. */
  retry(): Promise<readonly UnresolvedName[]>;
}

const systemDirectory = { findAccount, findGroupId };
type Directory = typeof systemDirectory;

interface Lookup extends Omit<UnresolvedName, "reason"> {
  readonly kind: "user" | "group";
  /** Puts the name into effect. False if it does not exist. */
  resolve(): Promise<boolean>;
}

/** No user has this id, which is -1 in 16 bits. */
const noId = 65_535;

/** @throws CONFIG_INVALID */
export async function findLocalUsers(
  config: NodeConfig,
  directory = systemDirectory,
): Promise<LocalUsers> {
  const { taskUser: name, accounts } = config;
  const nodeUserId = process.geteuid?.() ?? -1;
  const conflict = accounts.length > 0 ? conflictWithAccounts(config, nodeUserId) : undefined;
  if (conflict !== undefined) throw refusedSetting("accounts", accounts.join(", "), conflict);
  if (name === undefined) return { nodeUserId, ...(await findAdmitted(config, directory)) };
  if (nodeUserId !== 0) {
    const why = "only a node that runs as root can run tasks as another user";
    throw refusedSetting("task_user", name, `${why}; start it as root, or remove the key`);
  }
  const found = Promise.withResolvers<Account>();
  const lookups = await startLookups([
    {
      setting: "task_user",
      name,
      kind: "user",
      resolve: () => ifFound(directory.findAccount(name), found.resolve),
    },
  ]);
  if (lookups.unresolved().length > 0) {
    // Without that user's id, a group could admit the tasks that are still running.
    return {
      ...lookups,
      nodeUserId,
      groupId: () => undefined,
      taskUser: {
        name,
        userId: noId,
        groupId: noId,
        groupIds: [noId],
        home: "/",
        shell: "/bin/sh",
      },
      taskUserFound: found.promise.then(() => undefined),
      ...(accounts.length > 0 && { isListed: () => false }),
    };
  }
  const account = await found.promise;
  if (account.userId === 0) {
    const why = "that user can read the node's keys; name an unprivileged user, or remove the key";
    throw refusedSetting("task_user", account.name, why);
  }
  return { nodeUserId, ...(await findAdmitted(config, directory, account)) };
}

function conflictWithAccounts(config: NodeConfig, nodeUserId: number): string | undefined {
  if (config.insecure) return "insecure lets anybody act as an admin; remove that flag or key";
  if (config.localAccess === "all")
    return 'local_access = "all" makes every local user an admin; remove that key';
  if (config.taskUser === undefined)
    return "work that belongs to no person would run as root; set task_user to an unprivileged user";
  if (Object.keys(config.allocations).length > 0)
    return "[allocations] starts temporary nodes, whose tasks could read the cluster's secret; remove that table";
  if (nodeUserId === 0) return undefined;
  return "only a node that runs as root can run tasks as other users; start it as root";
}

/** Resolves `local_group` and `accounts`. @throws CONFIG_INVALID */
async function findAdmitted(
  { localGroup, accounts }: NodeConfig,
  directory: Directory,
  taskUser?: Account,
): Promise<Omit<LocalUsers, "nodeUserId">> {
  const names: string[] = [];
  const groupIds: number[] = [];
  const list = {
    names,
    groupIds,
    taskUserId: taskUser?.userId ?? noId,
    userIdMin: readUserIdMin(),
  };
  const people = new Map<string, Account>();
  let groupId: number | undefined;

  const wanted = accounts.map((name): Lookup => {
    if (name.startsWith("@")) {
      const resolve = () =>
        ifFound(directory.findGroupId(name.slice(1)), (id) => groupIds.push(id));
      return { setting: "accounts", name, kind: "group", resolve };
    }
    const resolve = () =>
      ifFound(directory.findAccount(name), (user) => {
        names.push(user.name);
        people.set(name, user);
      });
    return { setting: "accounts", name, kind: "user", resolve };
  });
  if (localGroup !== undefined) {
    const resolve = () => ifFound(directory.findGroupId(localGroup), (id) => (groupId = id));
    wanted.push({ setting: "local_group", name: localGroup, kind: "group", resolve });
  }
  const lookups = await startLookups(wanted);
  // `isListed` also refuses such a user who is found later.
  for (const [entry, user] of people) {
    if (isListed(list, user)) continue;
    const what =
      user.userId === list.taskUserId ? "task_user" : `a system account (uid ${user.userId})`;
    throw refusedSetting("accounts", entry, `that is ${what}; list only people`);
  }
  return {
    ...lookups,
    taskUser,
    groupId: () => groupId,
    ...(accounts.length > 0 && { isListed: (user: UnixUser) => isListed(list, user) }),
  };
}

async function ifFound<T>(search: Promise<T | undefined>, use: (entry: T) => unknown) {
  const entry = await search;
  if (entry !== undefined) use(entry);
  return entry !== undefined;
}

/** A directory that is not up yet gives the same answer as one that lacks the name. */
async function startLookups(
  lookups: readonly Lookup[],
): Promise<Pick<LocalUsers, "unresolved" | "retry">> {
  const failed = new Map<Lookup, UnresolvedName>();

  async function attempt(lookup: Lookup): Promise<boolean> {
    const { setting, name, kind } = lookup;
    const reason = await lookup.resolve().then(
      (exists) => (exists ? undefined : `the machine knows no such ${kind}`),
      (error: Error) => `the lookup failed (${error.message.trim()})`,
    );
    if (reason === undefined) failed.delete(lookup);
    else failed.set(lookup, { setting, name, reason });
    return reason === undefined;
  }

  // All at once, so that a directory that hangs delays the start by only one timeout.
  await Promise.all(lookups.map(attempt));
  return {
    unresolved: () => lookups.flatMap((lookup) => failed.get(lookup) ?? []),
    async retry() {
      const found: UnresolvedName[] = [];
      for (const [lookup, name] of failed) if (await attempt(lookup)) found.push(name);
      return found;
    },
  };
}

export function refusedSetting(key: string, value: string, why: string): BlanketError {
  const verb = key === "accounts" ? "has" : "is";
  const sentence = `${key} ${verb} ${JSON.stringify(value)}, but ${why}.`;
  return new BlanketError("CONFIG_INVALID", sentence, { setting: key });
}
