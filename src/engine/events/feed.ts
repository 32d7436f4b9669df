import type { ClusterEvent } from "../../core/events/event.ts";
import { memberEvents, type MemberFacts } from "../../core/events/member-events.ts";
import { createEventRing, type EventRing } from "../../core/events/ring.ts";
import { taskEvents } from "../../core/events/task-events.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { traitsOf } from "../../core/task/kind.ts";
import type { Progress } from "../../core/task/to-view.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Members } from "../membership/members.ts";
import type { RecordChange } from "../replica/replica.ts";

/** What has happened lately, whether anybody listens or not: who comes later may want to go on. */
export interface Feed {
  readonly ring: EventRing;
  /** A record that users are shown from now on. */
  onPublished(change: Pick<RecordChange, "record" | "before">): void;
  progressed(id: TaskId, progress: Progress): void;
  /** Tasks have changed, or may have, without a word here: readers are told of a gap. */
  interrupt(): void;
  /** Calls back at each new event, until the returned function is called. */
  listen(heard: () => void): () => void;
}

export interface FeedDeps {
  readonly self: NodeId;
  readonly clock: Clock;
  /** What this node learns as it joins has happened long ago. */
  isSyncing(): boolean;
  readonly members: Members;
}

export function createFeed({ self, clock, isSyncing, members }: FeedDeps): Feed {
  const ring = createEventRing(limits.eventsMax);
  const listeners = new Set<() => void>();
  const known = new Map<NodeId, MemberFacts>();

  function add(events: readonly ClusterEvent[]): void {
    if (events.length === 0) return;
    const at = clock.now();
    for (const event of events) ring.add({ at, event });
    wake();
  }

  function wake(): void {
    for (const heard of listeners) heard();
  }

  members.onChange(() => {
    for (const { member, status } of members.all()) {
      const before = known.get(member.id);
      const after = { name: member.name, status, groups: member.groups };
      if (before?.groups === after.groups && before.status === status) continue;
      known.set(member.id, after);
      // That this node has begun to run is no news to those who ask it.
      if (before !== undefined || member.id !== self) add(memberEvents(before, after));
    }
  });

  return {
    ring,
    onPublished({ record, before }) {
      if (isSyncing() || !traitsOf(record).emitsEvents) return;
      add(taskEvents(before, record, clock.now(), members.nameOf));
    },
    progressed: (id, { percent, note }) =>
      add([{ event: "task:progress", id, progress: percent, note }]),
    interrupt() {
      ring.clear();
      wake();
    },
    listen(heard) {
      listeners.add(heard);
      return () => listeners.delete(heard);
    },
  };
}
