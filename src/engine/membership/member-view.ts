import type { NodeId } from "../../core/ids.ts";
import { staysOn } from "../../core/membership/sleep.ts";
import type { Membership } from "../../core/membership/state.ts";
import { seenChanges, type SeenMember } from "../../core/membership/view.ts";

/** A cache of `seenMembers`. A message updates only the members that it changed. */
export interface MemberView {
  /** The map is updated in place, so do not keep it. */
  byId(): ReadonlyMap<NodeId, SeenMember>;
  /** Without those that have left or were removed, of which there can be thousands. */
  present(): readonly SeenMember[];
  /** Whether the member has the setting `sleeps`, and another one stays on. */
  sleeps(id: NodeId): boolean;
}

export function createMemberView(membership: () => Membership | undefined): MemberView {
  const members = new Map<NodeId, SeenMember>();
  let present: readonly SeenMember[] | undefined;
  let hasNodeThatStaysOn: boolean | undefined;
  let cachedFrom: Membership | undefined;

  function byId(): ReadonlyMap<NodeId, SeenMember> {
    const now = membership();
    if (now === undefined || now === cachedFrom) return members;
    for (const seen of seenChanges(cachedFrom, now)) {
      members.set(seen.member.id, seen);
      present = undefined;
      hasNodeThatStaysOn = undefined;
    }
    cachedFrom = now;
    return members;
  }

  return {
    byId,
    present() {
      const all = byId().values();
      present ??= [...all].filter(({ status }) => status !== "left" && status !== "retired");
      return present;
    },
    sleeps(id) {
      if (byId().get(id)?.member.sleeps !== true) return false;
      hasNodeThatStaysOn ??= [...members.values()].some(
        ({ member, status }) => status !== "retired" && staysOn(member),
      );
      return hasNodeThatStaysOn;
    },
  };
}
