import type { Person } from "../access/owner.ts";
import { runsAs } from "../access/person.ts";
import type { Member } from "../membership/member.ts";

type AccountFacts = Pick<Member, "hasAccounts" | "absentAccounts" | "awaitsIsolation">;

/** Why a node takes no task of this person, as a phrase that follows its name. */
export function whyNotForPerson(
  node: AccountFacts | undefined,
  { account, asTaskUser }: Person,
): string | undefined {
  if (account === undefined) return undefined;
  if (node?.hasAccounts !== true)
    return `lacks the setting accounts, so it runs no task of ${account}`;
  if (node.awaitsIsolation)
    return "waits until every node has the setting accounts (blanket doctor)";
  const isAbsent = !asTaskUser && node.absentAccounts?.includes(account);
  return isAbsent ? `has no listed account ${account}` : undefined;
}

/** True unless the node has announced that it lacks the home of the user who runs the task. */
export function hasHome(node: Pick<Member, "absentHomes"> | undefined, person: Person): boolean {
  const name = runsAs(person);
  return name === undefined || node?.absentHomes?.includes(name) !== true;
}
