import type { MemberGroup, MemberStatus } from "../membership/member.ts";
import type { NodeEvent, WorkerEvent } from "./event.ts";

/** The snapshot of a member from which events are derived. */
export interface MemberFacts {
  readonly name: string;
  readonly status: MemberStatus;
  readonly groups: readonly MemberGroup[];
}

const eventOf = {
  alive: "node:joined",
  suspect: "node:suspect",
  dead: "node:dead",
  left: "node:left",
  retired: "node:left",
} as const satisfies Record<MemberStatus, NodeEvent["event"]>;

/** The events for a change of a member. `before` is undefined if the member was unknown. */
export function memberEvents(
  before: MemberFacts | undefined,
  after: MemberFacts,
): readonly (NodeEvent | WorkerEvent)[] {
  // A member that is first seen as not alive, e.g. in the address book, did not just leave.
  if (before === undefined && after.status !== "alive") return [];
  const event = eventOf[after.status];
  const isChanged = before === undefined || eventOf[before.status] !== event;
  const nodeEvents = isChanged ? [{ event, node: after.name }] : [];
  return [...nodeEvents, ...workerEvents(before, after)];
}

/** A departing node emits no worker events, because its node event implies them. */
function workerEvents(before: MemberFacts | undefined, after: MemberFacts): readonly WorkerEvent[] {
  if (before === undefined || before.groups === after.groups) return [];
  const counts = new Map<string, { readonly tags: readonly string[]; count: number }>();
  for (const { tags, slots } of after.groups) counts.set(tags.join(), { tags, count: slots });
  for (const { tags, slots } of before.groups) {
    const now = counts.get(tags.join());
    counts.set(tags.join(), { tags, count: (now?.count ?? 0) - slots });
  }
  return [...counts.values()].flatMap(({ tags, count }) => {
    if (count === 0) return [];
    const event = count > 0 ? "worker:added" : "worker:gone";
    return [{ event, node: after.name, tags, count: Math.abs(count) } as const];
  });
}
