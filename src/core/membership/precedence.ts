import { compareData } from "../compare.ts";
import type { Member, MemberStatus } from "./member.ts";

/** That a member is so described and has that status. */
export interface MemberAssertion {
  readonly member: Member;
  /** `unheard`: from the address book, not heard of since this node started; told to nobody. */
  readonly status: MemberStatus | "unheard";
}

/** Of one life and incarnation the later word counts: only the member itself may take it back. */
const ranks = { unheard: 0, alive: 1, suspect: 2, dead: 3, left: 4, retired: 5 } as const;

/**
 * Which of two claims about one member counts: the greater one, so that all nodes come to hold the
 * same in whatever order they hear. Zero only where both say the same.
 *
 * Retired is final; then the later life and incarnation, which nobody but the member raises; then
 * the status. Descriptions differ after that only where an identity was cloned: any order will do.
 */
export function compareAssertions(a: MemberAssertion, b: MemberAssertion): number {
  return (
    Number(a.status === "retired") - Number(b.status === "retired") ||
    a.member.boot - b.member.boot ||
    a.member.incarnation - b.member.incarnation ||
    ranks[a.status] - ranks[b.status] ||
    compareData(a.member, b.member)
  );
}

/** Whether it counts as alive: a suspect does until the suspicion ends. */
export function isAlive(claim: Pick<MemberAssertion, "status"> | undefined): boolean {
  return claim?.status === "alive" || claim?.status === "suspect";
}
