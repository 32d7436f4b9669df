import { userInfo } from "node:os";

import { findAccount } from "../../config/accounts.ts";
import type { UnixUser } from "../../core/access/local-access.ts";
import { orUndefined } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import type { Clock } from "../../ports/clock.ts";

/** Looks up users by id, with a short cache. A user that cannot be found has no groups. */
export function createUserCache(clock: Clock): (userId: number) => Promise<UnixUser> {
  const own = orUndefined(ownUser);
  const find = cachedLookup(clock, findUser);
  return (userId) => (userId === own?.userId ? Promise.resolve(own) : find(userId));
}

/** Remembers each answer for at most `limits.accountCacheMs`. */
export function cachedLookup<Key, Value>(
  clock: Clock,
  lookUp: (key: Key) => Promise<Value>,
): (key: Key) => Promise<Value> {
  const cache = new Map<Key, Promise<Value>>();
  let sinceMs = clock.monotonic();
  return (key) => {
    if (clock.monotonic() - sinceMs > limits.accountCacheMs) {
      cache.clear();
      sinceMs = clock.monotonic();
    }
    const value = cache.get(key) ?? lookUp(key);
    cache.set(key, value);
    return value;
  };
}

/**
 * The node's user needs no group to be admitted. A lookup would fork the daemon twice, and after
 * each fork every page that the daemon writes to faults again.
 */
function ownUser(): UnixUser {
  const { uid, username } = userInfo();
  return { userId: uid, name: username, groupIds: [] };
}

async function findUser(userId: number): Promise<UnixUser> {
  const account = await findAccount(userId).catch(() => undefined);
  return account ?? { userId, name: String(userId), groupIds: [] };
}
