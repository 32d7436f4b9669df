import type { TaskId } from "../../core/ids.ts";
import { bottleneckOf } from "../../core/placement/fair-share.ts";
import { createWaiters, type Waiter, type Waiters } from "../../core/placement/pool-waiters.ts";
import { laneOf } from "../../core/pool/membership.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { needsOf } from "../../core/spec/needs.ts";
import { permitRule } from "../../core/task/permit-rule.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { FairShare } from "../dispatch/fair-share.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { Replica } from "../replica/replica.ts";

interface PoolQueuesDeps {
  readonly ports: Pick<EnginePorts, "hash">;
  readonly replica: Replica;
  readonly startGate: StartGate;
  readonly fairShare: FairShare;
}

/**
 * The tasks that lack only a permit, by pool. They come from records on disk: a permit for a
 * revision that a crash can still undo would never end.
 */
export interface PoolQueues {
  /** Checks the task again before the next read, because it may have begun to wait. */
  touch(record: TaskRecord): void;
  /** The same for a task that may have ceased to wait. */
  recheck(id: TaskId): void;
  of(pool: string): Waiters | undefined;
  /** The pools for which tasks wait. */
  names(): readonly string[];
  /** Calls `listener` with the pool of each task that is touched. */
  onTouched(listener: (pool: string) => void): void;
  reset(): void;
}

export function createPoolQueues(deps: PoolQueuesDeps): PoolQueues {
  const pools = new Map<string, Waiters>();
  const poolOf = new Map<TaskId, string>();
  const touched = new Set<TaskId>();
  const listeners: ((pool: string) => void)[] = [];

  function touch(id: TaskId, pool: string | undefined): void {
    if (pool === undefined) return;
    touched.add(id);
    for (const listener of listeners) listener(pool);
  }

  function update(): void {
    for (const id of touched) {
      const [before = "", waiter] = [poolOf.get(id), waiterOf(deps, id)];
      poolOf.delete(id);
      pools.get(before)?.remove(id);
      if (pools.get(before)?.size() === 0) pools.delete(before);
      if (waiter === undefined) continue;
      const { pool } = waiter.rule;
      const waiters = pools.get(pool) ?? createWaiters(deps.fairShare.compare);
      waiters.add(waiter);
      pools.set(pool, waiters);
      poolOf.set(id, pool);
    }
    touched.clear();
  }

  deps.replica.onReplaced((record, before) => {
    // An edit may have taken the task out of its pool.
    touch(record.id, before && permitRule(before.decided.spec)?.pool);
    touch(record.id, permitRule(record.decided.spec)?.pool);
  });
  return {
    touch: ({ id, decided }) => touch(id, permitRule(decided.spec)?.pool),
    recheck: (id) => touch(id, poolOf.get(id)),
    of(pool) {
      update();
      return pools.get(pool);
    },
    names() {
      update();
      return [...pools.keys()];
    },
    onTouched: (listener) => void listeners.push(listener),
    reset() {
      for (const each of [pools, poolOf, touched]) each.clear();
    },
  };
}

function waiterOf({ ports, replica, startGate }: PoolQueuesDeps, id: TaskId): Waiter | undefined {
  const task = replica.live(id);
  const record = task?.hidden ?? task?.published;
  if (record === undefined || startGate.blocker(record)?.kind !== "no-permit") return undefined;
  const { value, spec } = record.decided;
  const rule = permitRule(spec);
  return (
    rule && {
      id,
      priority: spec.priority,
      createdAt: record.createdAt,
      owner: replica.rows.ownerOf(record),
      bottleneck: bottleneckOf(spec),
      needs: needsOf(spec),
      ...(spec.member?.gang && { gang: spec.member.group }),
      attempt: value.n + 1,
      revision: value.rev,
      lane: laneOf(ports.hash, spec),
      rule,
    }
  );
}
