import { limits } from "../../core/limits.ts";
import { toResourcesView } from "../../core/resources/resources.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import type { CurrentStatsView, QueueView } from "../../core/stats/view.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { Replica } from "../replica/replica.ts";
import type { Row } from "../replica/rows/row.ts";
import { type UnrunnableDeps, whyUnrunnable } from "../schedules/why-unrunnable.ts";

interface CurrentStatsDeps extends UnrunnableDeps {
  readonly replica: Replica;
  readonly picker: Picker;
  readonly startGate: StartGate;
}

export type CurrentStats = () => CurrentStatsView;

/**
 * HELD is derived from the membership, so counting it visits every open task. The count is reused
 * for longer the more there are: 10 s for 100,000.
 */
const reuseMsPerTask = 0.1;

export function createCurrentStats(deps: CurrentStatsDeps): CurrentStats {
  const { ports, replica, startGate, members, picker } = deps;
  let last = { at: -Infinity, held: 0 };

  const isHeld = ({ record }: Row): boolean =>
    record !== undefined &&
    startGate.heldReason(record) !== undefined &&
    !isGroup(record.decided.spec) &&
    startGate.stateOf(record) === "HELD";

  function heldOpen(): number {
    const open = replica.rows.bucket("open");
    // A task in a ready queue becomes HELD only if it loses its quorum.
    const isIntact = members.areAllAlive() && !members.others().some(members.isStoreless);
    if (isIntact && open.length === picker.waiting()) return 0;
    const at = ports.clock.monotonic();
    if (at - last.at >= Math.floor(open.length * reuseMsPerTask)) {
      last = { at, held: open.filter(isHeld).length };
    }
    return last.held;
  }

  return () => {
    const claimed = replica.rows
      .bucket("claimed")
      .filter(
        ({ record }) => record !== undefined && !record.forced && !isGroup(record.decided.spec),
      );
    const heldClaimed = claimed.filter(isHeld).length;
    const queues = queuesOf(deps);
    const stuck = queues.filter(({ problem }) => problem !== null);
    const moving = queues.filter(({ problem }) => problem === null);
    return {
      running: claimed.length - heldClaimed,
      held: heldClaimed + heldOpen(),
      waiting: tasksIn(queues),
      unrunnable: tasksIn(stuck),
      queues: [...stuck, ...moving].slice(0, limits.statsQueuesMax),
    };
  };
}

/** Longest first. */
function queuesOf(deps: CurrentStatsDeps): readonly QueueView[] {
  return deps.picker
    .queues()
    .map(({ front: { id, needs }, size }) => ({
      type: needs.type,
      tags: needs.tags,
      resources: toResourcesView(needs.resources),
      waiting: size,
      next: id,
      problem: whyUnrunnable(deps, needs) ?? null,
    }))
    .toSorted((a, b) => b.waiting - a.waiting);
}

function tasksIn(queues: readonly QueueView[]): number {
  return queues.reduce((sum, { waiting }) => sum + waiting, 0);
}
