import { findAccount } from "../../config/accounts.ts";
import { limits } from "../../core/limits.ts";
import type { Accounts, LocalAccount } from "../../ports/accounts.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import type { LocalUsers } from "./local-users.ts";

interface ListedAccountsDeps {
  readonly clock: Clock;
  readonly log: Log;
}

/** Undefined without the setting `accounts`. */
export function createListedAccounts(
  { clock, log }: ListedAccountsDeps,
  { isListed }: LocalUsers,
): Accounts | undefined {
  if (isListed === undefined) return undefined;
  const cache = new Map<string, Promise<LocalAccount | undefined>>();
  let sinceMs = clock.monotonic();

  async function lookUp(name: string): Promise<LocalAccount | undefined> {
    try {
      const account = await findAccount(name);
      // getent also takes a uid, which is another person's on another machine.
      return account?.name === name && isListed?.(account) ? account : undefined;
    } catch (error) {
      log.warn("could not look up an account", { account: name, error });
      return undefined;
    }
  }

  return {
    find(name) {
      if (clock.monotonic() - sinceMs > limits.accountCacheMs) {
        cache.clear();
        sinceMs = clock.monotonic();
      }
      const account = cache.get(name) ?? lookUp(name);
      cache.set(name, account);
      return account;
    },
  };
}
