import { evidenceOf, type Evidence } from "./evidence.ts";
import type { Member, MemberStatus, Vitals } from "./member.ts";
import type { Membership } from "./state.ts";

/** One member as this node sees it. Times are monotonic milliseconds. */
export interface SeenMember {
  readonly member: Member;
  /** A `suspect` still counts as alive. */
  readonly status: MemberStatus;
  readonly evidence: Evidence;
  /** Since when it has been alive, suspected or not, or has not been. */
  readonly statusSince: number;
  /** When its last message came, and its vitals with it; undefined before the first. */
  readonly lastHeardAt: number | undefined;
  readonly vitals: Vitals | undefined;
  /** How long its last answer to a ping took. */
  readonly rttMs: number | undefined;
  /** A control stream to it is open. */
  readonly isConnected: boolean;
}

/** All members that this node knows of, itself among them, in no order. */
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
