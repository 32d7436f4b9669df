// Chooses the overdue attempts to stop for a pool's permits. @see docs/protocol.md#preemption

import { compareData } from "../compare.ts";
import type { TaskId } from "../ids.ts";
import type { Pool } from "../pool/pool.ts";
import { grant } from "../pool/step.ts";
import { firstPassing } from "../sorted-list.ts";
import type { Allowance } from "./host.ts";
import type { Waiter } from "./pool-waiters.ts";
import { isOverdueFor } from "./preemption.ts";

/** A task whose permit will come back, or can be taken. */
export interface PermitHolder {
  readonly id: TaskId;
  readonly lane: string;
  /** Its attempt has ended, or is being stopped. */
  readonly isLeaving: boolean;
  readonly allowance?: Allowance | undefined;
}

export function withoutPermits(pool: Pool, holders: readonly PermitHolder[]): Pool {
  const ids = new Set(holders.map(({ id }) => id));
  return { ...pool, permits: pool.permits.filter(([id]) => !ids.has(id)) };
}

/**
 * The holders to stop so that all of `waiters`, one task or a gang, get their permits. Those that
 * have been overdue longest go first, so all nodes choose alike. Undefined if no choice is enough.
 */
export function permitVictims(
  pool: Pool,
  holders: readonly PermitHolder[],
  waiters: readonly Waiter[],
): readonly PermitHolder[] | undefined {
  const leaving = holders.filter(({ isLeaving }) => isLeaving);
  const candidates = holders
    .filter((each) => !each.isLeaving)
    .filter((each) => waiters.some((task) => task.lane === each.lane && isOverdueFor(task, each)))
    .toSorted(
      (a, b) => compareData(a.allowance?.endsAt, b.allowance?.endsAt) || compareData(a.id, b.id),
    );
  function isEnough(count: number): boolean {
    const rest = withoutPermits(pool, [...leaving, ...candidates.slice(0, count)]);
    return grant(rest, waiters).permits.length === rest.permits.length + waiters.length;
  }
  const count = firstPassing(0, candidates.length + 1, isEnough);
  return count > candidates.length ? undefined : candidates.slice(0, count);
}
