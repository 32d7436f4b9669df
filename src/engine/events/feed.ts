import type { ClusterEvent } from "../../core/events/event.ts";
import { memberEvents, type MemberFacts } from "../../core/events/member-events.ts";
import { createEventRing, type EventRing } from "../../core/events/ring.ts";
import { taskEvents } from "../../core/events/task-events.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { traitsOf } from "../../core/record/kind.ts";
import type { Progress } from "../../core/task/to-view.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Members } from "../membership/members.ts";
import { wakeableMachines } from "../membership/wakeable.ts";
import type { RecordChange } from "../replica/replica.ts";

/** Recent cluster events, recorded even without listeners so that a reader can resume later. */
export interface Feed {
  readonly ring: EventRing;
  /** Emits the events for a record change that has become visible to users. */
  onPublished(change: Pick<RecordChange, "record" | "before">): void;
  progressed(id: TaskId, progress: Progress, parent: TaskId | undefined): void;
  /** Reports a gap to readers, because tasks may have changed without an event. */
  interrupt(): void;
  /** Calls `listener` after new events or a gap. Returns a function that unsubscribes. */
  listen(listener: () => void): () => void;
}

export interface FeedDeps {
  readonly self: NodeId;
  readonly clock: Clock;
  /** Records received during the first sync are history, so they emit no events. */
  isSyncing(): boolean;
  readonly members: Members;
}

export function createFeed({ self, clock, isSyncing, members }: FeedDeps): Feed {
  const ring = createEventRing(limits.eventsMax);
  const listeners = new Set<() => void>();
  const known = new Map<NodeId, MemberFacts>();
  /** The end of the last reported try to wake each machine. */
  const wakeEnds = new Map<NodeId, number>();

  function add(events: readonly ClusterEvent[]): void {
    if (events.length === 0) return;
    const at = clock.now();
    for (const event of events) ring.add({ at, event });
    notify();
  }

  function notify(): void {
    for (const listener of listeners) listener();
  }

  members.onChange(() => {
    for (const { member, status } of members.all()) {
      const before = known.get(member.id);
      const after = { name: member.name, status, groups: member.groups };
      if (before?.groups === after.groups && before.status === status) continue;
      known.set(member.id, after);
      // Skip this node's own arrival: its clients already know that it is running.
      if (before !== undefined || member.id !== self) add(memberEvents(before, after));
    }
    const waking = wakeableMachines(members).filter(({ isWaking }) => isWaking);
    const fresh = waking.filter(({ seen, wake }) => wakeEnds.get(seen.member.id) !== wake.until);
    for (const { seen, wake } of fresh) wakeEnds.set(seen.member.id, wake.until);
    add(fresh.map(({ seen }) => ({ event: "node:waking", node: seen.member.name })));
  });

  return {
    ring,
    onPublished({ record, before }) {
      if (isSyncing() || !traitsOf(record).emitsEvents) return;
      add(taskEvents(before, record, clock.now(), members.nameOf));
    },
    progressed: (id, { percent, note, pack }, parent) =>
      add([
        { event: "task:progress", id, progress: percent, note, ...(pack && parent && { parent }) },
      ]),
    interrupt() {
      ring.clear();
      notify();
    },
    listen(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
}
