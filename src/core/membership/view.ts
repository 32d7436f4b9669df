import { evidenceOf, type Evidence } from "./evidence.ts";
import type { Member, MemberStatus, Vitals } from "./member.ts";
import type { Membership } from "./state.ts";

/** This node's view of one member. Times are monotonic milliseconds. */
export interface SeenMember {
  readonly member: Member;
  /** A `suspect` still counts as alive. */
  readonly status: MemberStatus;
  readonly evidence: Evidence;
  /** When it last changed between alive (including suspect) and not alive. */
  readonly statusSince: number;
  /** When its last message arrived, along with `vitals`; undefined before the first. */
  readonly lastHeardAt: number | undefined;
  readonly vitals: Vitals | undefined;
  /** Round-trip time of its last acknowledged ping. */
  readonly rttMs: number | undefined;
  /** A control stream to it is open. */
  readonly isConnected: boolean;
}

/** All known members, including this node, in no particular order. */
export function seenMembers({ self, known, contacts }: Membership): readonly SeenMember[] {
  return [...known.values()].map((one) => {
    const { member, status, since } = one;
    const contact = contacts.get(member.id);
    return {
      member,
      status: status === "unheard" ? "dead" : status,
      evidence: member.id === self ? "self" : evidenceOf(one, contact),
      statusSince: since,
      lastHeardAt: contact?.lastHeardAt,
      vitals: contact?.vitals,
      rttMs: contact?.rttMs,
      isConnected: contact?.isConnected === true,
    };
  });
}
