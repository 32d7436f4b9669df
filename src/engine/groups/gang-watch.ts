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

/** Finds what no record of a gang announces: a stall, the end of a delay, or a paused type. */
const recheckMs = 1_000;

/**
 * A gang's standing depends on other gangs and on the membership. When it changes, this queues or
 * withdraws the members, and wakes the gang's voters.
 */
export function createGangWatch(deps: GangWatchDeps): Loop & Resettable {
  const { ports, replica, members, picker, gangs, groupDriver } = deps;
  let seen = new Map<TaskId, string>();
  let cancel: (() => void) | undefined;
  let isRunning = false;
  let isQueued = false;

  function refresh(): void {
    isQueued = false;
    cancel?.();
    if (!isRunning) return;
    const before = seen;
    seen = new Map();
    for (const { id, decided } of gangs.waiting()) {
      const standing = gangs.standingOf(id);
      const nodes = standing?.kind === "assembling" ? standing.nodes.join() : "";
      const ranks = decided.spec.progress?.gang?.members ?? [];
      const key = `${ranks[0]} ${nodes}`;
      seen.set(id, key);
      if (gangs.isStalled(id) || key !== before.get(id)) groupDriver.wake(id);
      if (key === before.get(id)) continue;
      for (const member of ranks) {
        if (nodes === "") picker.withdraw(member);
        picker.reconsider(member);
      }
    }
    cancel = seen.size === 0 ? undefined : ports.clock.after(recheckMs, changed);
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
