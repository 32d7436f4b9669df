import { findAccount, findGroupId, isInFile, readUserIdMin } from "../../config/accounts.ts";
import type { NodeConfig } from "../../contract/config/config.ts";
import type { LinkUser } from "../../core/access/access-token.ts";
import { isListed, isOwner, type UnixUser } from "../../core/access/local-access.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Logins, Standing } from "../../ports/logins.ts";
import type { LocalUsers } from "./local-users.ts";
import { cachedLookup } from "./user-cache.ts";

const systemDirectory = { findAccount, findGroupId, isInFile };
type Directory = typeof systemDirectory;

/** A right that users get by name, or through one of some groups. */
interface Right {
  readonly groups: readonly string[];
  admits(user: UnixUser, groupIds: readonly number[]): boolean;
}

export function createLogins(
  clock: Clock,
  config: Pick<NodeConfig, "localAccess" | "localGroup" | "accounts">,
  { nodeUserId, taskUser }: Pick<LocalUsers, "nodeUserId" | "taskUser">,
  directory: Directory = systemDirectory,
): Logins {
  const { localAccess, localGroup, accounts } = config;
  const admin: Right = {
    groups: localAccess === "owner" && localGroup !== undefined ? [localGroup] : [],
    admits: (user, [groupId]) =>
      isOwner({ nodeUserId, groupId, taskUserId: taskUser?.userId }, user),
  };
  const names = accounts.filter((entry) => !entry.startsWith("@"));
  const list = { names, userIdMin: readUserIdMin(), taskUserId: taskUser?.userId ?? 0 };
  const person: Right = {
    groups: accounts.filter((entry) => entry.startsWith("@")).map((entry) => entry.slice(1)),
    admits: (user, groupIds) => isListed({ ...list, groupIds }, user),
  };
  const cached: Directory = {
    ...directory,
    findAccount: cachedLookup(clock, directory.findAccount),
    findGroupId: cachedLookup(clock, directory.findGroupId),
  };

  /** A revocation is permanent, and the directory may have come up or gone down between lookups. */
  async function confirmed(user: LinkUser, right: Right): Promise<Standing> {
    const standing = await lookUp(cached, user, right);
    return standing === "lost" ? lookUp(directory, user, right) : standing;
  }

  async function adminStanding(user: LinkUser): Promise<Standing> {
    if (localAccess === "all" || user.hasLocalToken) return "holds";
    if (admin.admits({ ...user, groupIds: [] }, [])) return "holds";
    return admin.groups.length === 0 ? "lost" : confirmed(user, admin);
  }

  return {
    isInPasswd: (userId) => directory.isInFile("passwd", userId).catch(() => false),
    async standingOf(user, { scope, account }) {
      const standings = await Promise.all([
        scope === "admin" ? adminStanding(user) : "holds",
        account === undefined ? "holds" : confirmed(user, person),
      ]).catch((): readonly Standing[] => ["unknown"]);
      if (standings.includes("lost")) return "lost";
      return standings.includes("unknown") ? "unknown" : "holds";
    },
  };
}

/** A directory that is not up gives the same answer as one that lacks the user or the group. */
async function lookUp(directory: Directory, user: LinkUser, right: Right): Promise<Standing> {
  const found = await Promise.all(right.groups.map((group) => directory.findGroupId(group)));
  const groupIds = found.filter((id) => id !== undefined);
  const account = await directory.findAccount(user.userId);
  if (account === undefined) {
    const inFile = await Promise.all(groupIds.map((id) => directory.isInFile("group", id)));
    const isDirectoryUp = inFile.includes(false);
    return user.isInPasswd || isDirectoryUp ? "lost" : "unknown";
  }
  if (account.name !== user.name) return "lost";
  if (right.admits(account, groupIds)) return "holds";
  return groupIds.length === found.length ? "lost" : "unknown";
}
