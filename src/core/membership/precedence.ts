import { compareData } from "../compare.ts";
import type { Member, MemberStatus } from "./member.ts";

/** A statement that a member has this description and this status. */
export interface MemberAssertion {
  readonly member: Member;
  /** `unheard`: loaded from the address book and not seen since startup. Never gossiped. */
  readonly status: MemberStatus | "unheard";
}

/** Within one boot and incarnation the higher rank wins, so only the member can refute it. */
const ranks = { unheard: 0, alive: 1, suspect: 2, dead: 3, left: 4, retired: 5 } as const;

/**
 * A total order on assertions about one member. The greater one wins, so all nodes converge
 * regardless of message order. Returns zero only if the two are identical.
 *
 * `retired` beats everything. Next come boot and incarnation, which only the member increments, and
 * then status. Any remaining difference means a cloned identity, and any order will do.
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

/** A suspect counts as alive until its suspicion times out. */
export function isAlive(assertion: Pick<MemberAssertion, "status"> | undefined): boolean {
  return assertion?.status === "alive" || assertion?.status === "suspect";
}
