// Each person's tasks run as that person. @see docs/security.md#accounts

import type { Person } from "./owner.ts";

export function personOf({ account, asTaskUser }: Person): Person {
  return account === undefined ? {} : { account, ...(asTaskUser && { asTaskUser }) };
}

/** The account that runs the task's commands. Undefined means the node's `task_user`. */
export function runsAs({ account, asTaskUser }: Person): string | undefined {
  return asTaskUser ? undefined : account;
}

/** The part of a `CheckContext` that says who will run the commands. */
export function checkedAs(person: Person): { readonly runsAs?: string } {
  const account = runsAs(person);
  return account === undefined ? {} : { runsAs: account };
}

/** The limits of a listed user who is no admin. */
export const personLimits = { own: true, maxPriority: 0 } as const;
