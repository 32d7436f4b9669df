// The value of a pool's record. @see docs/protocol.md#pools

import type { TaskId } from "../ids.ts";
import { limits } from "../limits.ts";
import type { TaskRecord } from "../record/record.ts";
import type { PoolRule } from "../spec/pool-rule.ts";

/**
 * Allows one attempt of one revision of a task to be claimed, on any node. It is a tuple because
 * every change of the pool rewrites all of them.
 */
export type Permit = readonly [
  task: TaskId,
  /** An idempotency key can create another task with the same id. */
  createdAt: number,
  attempt: number,
  revision: number,
  lane: string,
  /** The task's own limit; 0 if it has none. */
  limit: number,
  /** The period of the task's rate until its start has been counted, and then 0. */
  periodMs: number,
];

/** Starts that count against a rate until a time, in Unix milliseconds. */
export type Starts = readonly [lane: string, until: number, count: number, periodMs: number];

export type Pool = {
  /** Set by `blanket pool set`. It replaces the limits of the tasks. */
  readonly limit?: number;
  /** In the order in which they were granted. */
  readonly permits: readonly Permit[];
  readonly starts: readonly Starts[];
};

export const emptyPool: Pool = { permits: [], starts: [] };

/** What the tasks of one lane use. */
export interface LaneUse {
  held: number;
  /** The smallest limit of a holder. */
  limit: number;
  /** Recent starts, and permits that may still lead to one. */
  starts: number;
  /** When the oldest of the recent starts stops counting. */
  nextAt: number;
}

/** The sums over a pool's value. */
export interface PoolUse {
  readonly permits: Map<TaskId, Permit>;
  readonly lanes: Map<string, LaneUse>;
  /** An upper bound on the size of the value. */
  bytes: number;
}

/** Upper bounds on the canonical size of each entry. */
const permitBytes = 102;
const startsBytes = 58;

export function sumUp({ permits, starts }: Pool): PoolUse {
  const use: PoolUse = { permits: new Map(), lanes: new Map(), bytes: 0 };
  for (const permit of permits) addPermit(use, permit);
  for (const [name, until, count] of starts) {
    const lane = laneIn(use, name);
    lane.starts += count;
    lane.nextAt = Math.min(lane.nextAt, until);
    use.bytes += startsBytes;
  }
  return use;
}

export function addPermit(use: PoolUse, permit: Permit): void {
  const [task, , , , name, limit, periodMs] = permit;
  const lane = laneIn(use, name);
  use.permits.set(task, permit);
  lane.held += 1;
  if (limit > 0) lane.limit = Math.min(lane.limit, limit);
  if (periodMs > 0) lane.starts += 1;
  use.bytes += bytesOf(periodMs > 0);
}

/** A permit under a rate reserves room for the entry that will count its start. */
function bytesOf(hasRate: boolean): number {
  return permitBytes + (hasRate ? startsBytes : 0);
}

const unused: Readonly<LaneUse> = { held: 0, limit: Infinity, starts: 0, nextAt: Infinity };

function laneIn({ lanes }: PoolUse, name: string): LaneUse {
  const lane = lanes.get(name) ?? { ...unused };
  lanes.set(name, lane);
  return lane;
}

const sums = new WeakMap<Pool, Readonly<PoolUse>>();

/** Like `sumUp`, but cached, so the result must not be changed. */
export function useOf(pool: Pool): Readonly<PoolUse> {
  const use = sums.get(pool) ?? sumUp(pool);
  sums.set(pool, use);
  return use;
}

/** Why a task cannot get a permit now. */
export type Shortage =
  | { readonly kind: "limit"; readonly held: number; readonly limit: number }
  /** `nextAt` is Infinity while all starts of the period are still to come. */
  | { readonly kind: "rate"; readonly nextAt: number }
  /** The record has no room for another entry. */
  | { readonly kind: "size" }
  /** Neither the task nor the pool has a limit or a rate. */
  | { readonly kind: "undefined" };

export function shortageOf(
  pool: Pool,
  use: Readonly<PoolUse>,
  rule: PoolRule,
  laneName: string,
): Shortage | undefined {
  if ((pool.limit ?? rule.limit ?? rule.rate) === undefined) return { kind: "undefined" };
  const { held, starts, nextAt, ...lane } = use.lanes.get(laneName) ?? unused;
  const limit = pool.limit ?? Math.min(lane.limit, rule.limit ?? Infinity);
  if (held >= limit) return { kind: "limit", held, limit };
  if (starts >= (rule.rate?.count ?? Infinity)) return { kind: "rate", nextAt };
  const isFull = use.bytes + bytesOf(rule.rate !== undefined) > limits.poolBytesMax;
  return isFull ? { kind: "size" } : undefined;
}

/** How many more permits the lane has than its limit allows, because the limit was changed. */
export function excessOf(pool: Pool, laneName: string): number {
  const { held, limit } = useOf(pool).lanes.get(laneName) ?? unused;
  return Math.max(0, held - (pool.limit ?? limit));
}

/** Whether the next attempt of this open task may be claimed. */
export function isPermitted(pool: Pool, { id, createdAt, decided }: TaskRecord): boolean {
  const permit = useOf(pool).permits.get(id);
  if (permit === undefined) return false;
  const [, ofCreatedAt, attempt, revision, lane] = permit;
  const { n, rev } = decided.value;
  const isCurrent = ofCreatedAt === createdAt && attempt === n + 1 && revision === rev;
  return isCurrent && excessOf(pool, lane) === 0;
}
