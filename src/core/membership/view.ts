import type { NodeId } from "../ids.ts";
import { evidenceOf, type Evidence } from "./evidence.ts";
import { changedKeys } from "./layered-map.ts";
import type { Member, MemberStatus, Vitals } from "./member.ts";
import type { Known, Membership } from "./state.ts";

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
export function seenMembers(state: Membership): readonly SeenMember[] {
  return [...state.known.values()].map((known) => seenMember(state, known));
}

/** The members whose view differs from that in an earlier state; all if there is none. */
export function seenChanges(
  before: Membership | undefined,
  after: Membership,
): readonly SeenMember[] {
  if (before === undefined) return seenMembers(after);
  const ids = new Set([
    ...changedKeys(before.known, after.known),
    ...changedKeys(before.contacts, after.contacts),
  ]);
  return seenByIds(after, ids);
}

/** Skips unknown ids. */
export function seenByIds(state: Membership, ids: Iterable<NodeId>): readonly SeenMember[] {
  return [...ids].flatMap((id) => {
    const known = state.known.get(id);
    return known === undefined ? [] : [seenMember(state, known)];
  });
}

function seenMember({ self, contacts }: Membership, known: Known): SeenMember {
  const { member, status, since } = known;
  const contact = contacts.get(member.id);
  return {
    member,
    status: status === "unheard" ? "dead" : status,
    evidence: member.id === self ? "self" : evidenceOf(known, contact),
    statusSince: since,
    lastHeardAt: contact?.lastHeardAt,
    vitals: contact?.vitals,
    rttMs: contact?.rttMs,
    isConnected: contact?.isConnected === true,
  };
}
