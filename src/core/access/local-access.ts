/** The values of `local_access`. See docs/security.md. */
export const localAccessModes = ["all", "owner", "token"] as const;
export type LocalAccess = (typeof localAccessModes)[number];

/** A Unix user of the node's machine. */
export interface UnixUser {
  readonly userId: number;
  /** The user id in decimal if the system has no name for it. */
  readonly name: string;
  /** The primary group and all supplementary groups. */
  readonly groupIds: readonly number[];
}

/** The users that `local_access = "owner"` admits, in addition to root. */
export interface Owners {
  readonly nodeUserId: number;
  readonly groupId: number | undefined;
  /** Never admitted, even as a member of the group. */
  readonly taskUserId: number | undefined;
}

export function isOwner(owners: Owners, { userId, groupIds }: UnixUser): boolean {
  if (userId === owners.taskUserId) return false;
  if (userId === 0 || userId === owners.nodeUserId) return true;
  return owners.groupId !== undefined && groupIds.includes(owners.groupId);
}

/** A user or group in a node's settings that it cannot look up. */
export interface UnresolvedName {
  /** `accounts`, `local_group` or `task_user`. */
  readonly setting: string;
  readonly name: string;
  readonly reason: string;
}

/** The setting `accounts`, resolved on one machine. */
export interface AccountList {
  readonly names: readonly string[];
  readonly groupIds: readonly number[];
  /** `UID_MIN` of login.defs(5). Lower ids are system accounts. */
  readonly userIdMin: number;
  readonly taskUserId: number;
}

/** systemd's dynamic service users, and `nobody`. Directory services use the ids above them. */
const reservedIds = { from: 61_184, to: 65_535 };

export function isListed(list: AccountList, { name, userId, groupIds }: UnixUser): boolean {
  if (userId === 0 || userId < list.userIdMin || userId === list.taskUserId) return false;
  if (userId >= reservedIds.from && userId <= reservedIds.to) return false;
  return list.names.includes(name) || groupIds.some((id) => list.groupIds.includes(id));
}
