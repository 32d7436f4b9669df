import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isGang } from "../../core/spec/kinds.ts";
import type { Loop, Resettable } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Members } from "../membership/members.ts";
import type { Gangs } from "../query/gangs.ts";
import type { Replica } from "../replica/replica.ts";
import type { GroupDriver } from "./driver.ts";

interface GangWatchDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly members: Members;
  readonly picker: Picker;
  readonly gangs: Gangs;
  readonly groupDriver: GroupDriver;
}

/** Finds what no record of a gang announces: the end of a delay, or a paused type or workflow. */
const recheckMs = 1_000;

/**
 * A gang's turn depends on all other gangs and on the membership. When one of those changes, this
 * queues the members that this node may now claim, and wakes the gangs that have gained or lost.
 */
export function createGangWatch(deps: GangWatchDeps): Loop & Resettable {
  const { ports, replica, members, picker, gangs, groupDriver } = deps;
  let seen = new Map<TaskId, string>();
  let queued = new Set<TaskId>();
  let cancel: (() => void) | undefined;
  let isRunning = false;
  let isQueued = false;

  function refresh(): void {
    isQueued = false;
    cancel?.();
    if (!isRunning) return;
    const before = seen;
    const waiting = gangs.waiting();
    seen = new Map();
    for (const { id, decided } of waiting) {
      const standing = gangs.standingOf(id);
      const nodes = standing?.kind === "assembling" ? standing.nodes.join() : "";
      seen.set(id, nodes);
      if (nodes === before.get(id)) continue;
      groupDriver.wake(id);
      // In a pool, every member now waits for a permit, whichever node will claim it.
      for (const member of decided.spec.progress?.gang?.members ?? []) picker.reconsider(member);
    }
    requeue(new Set(waiting.flatMap(({ id }) => gangs.memberFor(id) ?? [])));
    cancel = seen.size === 0 ? undefined : ports.clock.after(recheckMs, changed);
  }

  /** A member that stayed in the queue would make this node keep resources free for it. */
  function requeue(claimable: Set<TaskId>): void {
    for (const id of queued) if (!claimable.has(id)) picker.withdraw(id);
    queued = claimable;
    for (const id of claimable) picker.reconsider(id);
  }

  function changed(): void {
    gangs.invalidate();
    // After the current write has been published in full, so that one pass covers all its records.
    if (!isQueued) void Promise.resolve().then(refresh);
    isQueued = true;
  }

  replica.onPublished(({ record }) => {
    if (concernsGang(record)) changed();
  });
  members.onChange(changed);
  return {
    start() {
      isRunning = true;
      changed();
    },
    stop() {
      isRunning = false;
      cancel?.();
    },
    reset: gangs.invalidate,
  };
}

function concernsGang({ decided: { spec } }: TaskRecord): boolean {
  return isGang(spec) || spec.member?.gang !== undefined;
}
