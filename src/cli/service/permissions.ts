import { statSync } from "node:fs";
import { dirname } from "node:path";

import type { Account } from "../../config/accounts.ts";
import { orUndefined } from "../../core/errors.ts";

export const permissions = { read: 4, write: 2, enter: 1 } as const;

/**
 * Returns the path, or the parent directory, whose mode denies the permission. A missing path needs
 * the permission on its nearest existing parent. An undefined account is a new one, which owns
 * nothing. Ignores access control lists.
 */
export function findDenied(
  account: Account | undefined,
  path: string,
  permission: number,
): string | undefined {
  if (account?.userId === 0) return undefined;
  const stats = orUndefined(() => statSync(path));
  const parent = dirname(path);
  const needed = stats === undefined ? permission : permissions.enter;
  const above = parent === path ? undefined : findDenied(account, parent, needed);
  if (above !== undefined || stats === undefined) return above;
  const isMember = account?.groupIds.includes(stats.gid) === true;
  const shift = stats.uid === account?.userId ? 6 : isMember ? 3 : 0;
  return ((stats.mode >> shift) & permission) === 0 ? path : undefined;
}
