import type { Offer } from "../../core/allocation/allocation.ts";
import { fitsWallTime, tasksPerNode } from "../../core/allocation/plan.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { needsOf } from "../../core/spec/needs.ts";
import { ownTypeFault } from "../execution/attempt-plan.ts";
import { timeoutOf, type WallTimeDeps } from "../execution/wall-time.ts";
import { isRunnable } from "../execution/worker-groups.ts";
import type { Workers } from "../execution/workers.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { Replica } from "../replica/replica.ts";

export interface DemandDeps extends WallTimeDeps {
  readonly replica: Replica;
  readonly workers: Workers;
  readonly startGate: StartGate;
}

export interface Supply {
  readonly offer: Offer;
  /** How many more nodes it can provide, including those that it has requested. */
  readonly nodes: number;
}

/** Sums of fractions such as 3 × 1/3 are not exact. */
const epsilon = 1e-6;

/**
 * For each supply, the nodes that the waiting tasks would fill. A task counts for the first one
 * that could run it and has room.
 */
export function measureDemand(deps: DemandDeps, supplies: readonly Supply[]): readonly number[] {
  const shares = supplies.map((supply) => ({ ...supply, filled: 0 }));
  const pools = new Set<string>();
  let open = shares.filter(({ nodes }) => nodes > 0);
  for (const { record } of deps.replica.rows.bucket("open")) {
    if (open.length === 0) break;
    if (record === undefined) continue;
    const { spec } = record.decided;
    const share = open.find(({ offer }) => {
      return tasksPerNode(offer, spec) > 0 && fitsWallTime(offer, timeoutOf(deps.ports, spec) ?? 0);
    });
    if (share === undefined || !needsWorker(deps, record, pools)) continue;
    share.filled += 1 / tasksPerNode(share.offer, spec);
    if (share.filled > share.nodes - epsilon) open = open.filter((other) => other !== share);
  }
  return shares.map(({ filled, nodes }) =>
    Math.max(0, Math.min(nodes, Math.ceil(filled - epsilon))),
  );
}

/** `pools` collects the pools that were already considered. */
function needsWorker(deps: DemandDeps, record: TaskRecord, pools: Set<string>): boolean {
  const { spec } = record.decided;
  const blocker = deps.startGate.blocker(record);
  if (blocker !== undefined) {
    // A pool grants no permit to a task that no node could run, so one such task counts.
    const pool = blocker.kind === "no-permit" ? spec.concurrency?.pool : undefined;
    if (pool === undefined || pools.has(pool)) return false;
    pools.add(pool);
    if (isRunnable(deps, needsOf(spec))) return false;
  }
  return ownTypeFault(deps, needsOf(spec)) === undefined;
}
