import { namedId, valueIn } from "../../../src/core/named/named.ts";
import type { TaskRecord } from "../../../src/core/record/record.ts";
import { quorum } from "../../../src/core/register/value.ts";
import type { PoolRule } from "../../../src/core/spec/pool-rule.ts";
import { isFinal } from "../../../src/core/task/state.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import { sha256 } from "../../../src/node/sha256.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";
import { type Cluster, holderOf, keySpace, votersOf } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";
import { isBeyondRepair } from "./copies.ts";
import { runsNow } from "./start-rules.ts";
import type { TaskBook, TaskFacts } from "./task-facts.ts";
import type { Votes } from "./votes.ts";

/** Holds the commands that really run against the limits and rates of their pools (I27). */
export interface PoolJudge {
  /** Returns why this command must not start now. */
  started(machine: Machine, request: RunRequest): string | undefined;
  /** Call this after each write, because a clock may have been set back. */
  readClocks(): void;
}

interface PoolStart {
  readonly facts: TaskFacts;
  readonly attempt: number;
  readonly rule: PoolRule;
  /** The identity under which its machine started it. */
  readonly node: ReturnType<Machine["nodeId"]>;
  /** The earliest time that any clock has shown since. */
  earliest: number;
}

/** Clocks that differ by less than this count as equal. */
const toleranceMs = 1_000;

export function createPoolJudge(cluster: Cluster, tasks: TaskBook, votes: Votes): PoolJudge {
  const lanes = new Map<string, PoolStart[]>();
  const earliestNow = () => Math.min(...cluster.machines.map(({ clock }) => clock.now()));

  /** An operator who gives up a task or a node accepts that the command may still run. */
  function counts({ facts, node }: PoolStart): boolean {
    const isGivenUp = facts.isForceAsked || facts.isRemovalAsked || !holderOf(cluster, node);
    return !isGivenUp && !votes.isForgotten(facts.id);
  }

  return {
    readClocks() {
      for (const start of [...lanes.values()].flat()) {
        if (start.rule.rate) start.earliest = Math.min(start.earliest, earliestNow());
      }
    },
    started(machine, { id, attempt, environment }) {
      const rule = machine.disk().get("task", id)?.decided.spec.concurrency;
      if (rule === undefined || votes.isForgotten(poolId(rule.pool))) return undefined;
      const lane = `${rule.pool} ${environment[rule.per ?? ""] ?? ""}`;
      const earlier = lanes.get(lane) ?? [];
      const node = machine.nodeId();
      const start = { facts: tasks.of(id), attempt, rule, node, earliest: earliestNow() };
      lanes.set(lane, [...earlier, start]);
      if (!counts(start)) return undefined;
      const others = earlier.filter(counts);
      return limitFault(rule, others) ?? rateFault(cluster, rule, others);
    },
  };
}

function poolId(name: string) {
  return namedId(sha256, "pool", name);
}

function limitFault(rule: PoolRule, earlier: readonly PoolStart[]): string | undefined {
  const running = earlier.filter(({ facts, attempt }) =>
    runsNow(facts).some((run) => run.attempt === attempt),
  );
  const limit = Math.min(...[{ rule }, ...running].map((each) => each.rule.limit ?? Infinity));
  if (running.length < limit) return undefined;
  const ids = running.map(({ facts }) => facts.id).join(", ");
  return `the pool ${rule.pool} has a limit of ${limit}, and these run: ${ids} (I27)`;
}

function rateFault(
  { machines }: Cluster,
  { pool, rate }: PoolRule,
  earlier: readonly PoolStart[],
): string | undefined {
  if (rate === undefined) return undefined;
  const latest = Math.max(...machines.map(({ clock }) => clock.latest()));
  const recent = earlier.filter(({ earliest }) => latest - earliest < rate.periodMs - toleranceMs);
  return recent.length < rate.count ? undefined : `the pool ${pool} is over its rate (I27)`;
}

/** Once faults are over, no permit belongs to a task that has ended or is paused (I28). */
export function leakFault(
  cluster: Cluster,
  machine: Machine,
  listed: readonly TaskView[],
): string | undefined {
  for (const pool of new Set(listed.flatMap((task) => task.pool ?? []))) {
    const record = machine.disk().get("task", poolId(pool));
    if (isStuck(cluster, machine, pool)) continue;
    const leaked = valueIn(record, "pool")?.permits.find(([id]) => {
      const state = listed.find((task) => task.id === id)?.state;
      const isUsing = state !== undefined && !isFinal(state) && state !== "PAUSED";
      return !isUsing && !isBeyondRepair(cluster, id);
    });
    if (leaked !== undefined) return `${leaked[0]} still has a permit of ${pool} (I28)`;
  }
  return undefined;
}

/** Whether a task may wait for its pool for good: the pool is stuck, or one of its holders is. */
export function mayAwaitPool(
  cluster: Cluster,
  machine: Machine,
  pool: string,
  listed: readonly TaskView[],
): boolean {
  const permits = valueIn(machine.disk().get("task", poolId(pool)), "pool")?.permits ?? [];
  const isHeld = (id: string) => listed.some((task) => task.id === id && task.state === "HELD");
  return (
    isStuck(cluster, machine, pool) ||
    permits.some(([id]) => isHeld(id) || isBeyondRepair(cluster, id))
  );
}

function isStuck(cluster: Cluster, machine: Machine, pool: string): boolean {
  const { disk } = machine;
  const record: TaskRecord | undefined =
    disk().get("task", poolId(pool)) ?? disk().get("task", keySpace);
  if (record === undefined || isBeyondRepair(cluster, poolId(pool))) return true;
  if (cluster.history.isRecovering) return false; // I33
  const voters = votersOf(cluster, record);
  return voters.filter((voter) => voter !== undefined).length < quorum(voters.length);
}
