import { poolShortfall } from "../../core/gang/pool.ts";
import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import {
  declaredRule,
  laneOf,
  perValueOf,
  rulesOf,
  strictest,
} from "../../core/pool/membership.ts";
import { emptyPool } from "../../core/pool/pool.ts";
import type { PoolTableView, PoolTaskView, PoolView } from "../../core/pool/view.ts";
import { hasBegun, type TaskRecord } from "../../core/record/record.ts";
import { formatRate, type PoolRule } from "../../core/spec/pool-rule.ts";
import { maskVariables, runVariables } from "../../core/task-type/run-variables.ts";
import type { TaskType } from "../../core/task-type/task-type.ts";
import { permitRule, runsPoolSuffix } from "../../core/task/permit-rule.ts";
import type { Gangs } from "../query/gangs.ts";
import { type PoolReasonDeps, whyPoolHeld } from "../query/pool-reasons.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { Replica } from "../replica/replica.ts";
import type { PoolQueues } from "./pool-queues.ts";

export interface PoolViewDeps extends PoolReasonDeps {
  readonly replica: Replica;
  readonly startGate: StartGate;
  readonly poolQueues: PoolQueues;
  readonly gangs: Gangs;
}

/**
 * The pools that a type on this node declares, that have tasks, or whose limit was set. A pool
 * behind `max_runs` is not declared, so that a shipped example adds none to every cluster.
 */
export function poolNames({ named, poolQueues }: PoolViewDeps, types: readonly TaskType[]) {
  const inUse = named
    .all("pool")
    .filter(({ value }) => value.limit !== undefined || value.permits.length > 0);
  const declared = types
    .flatMap(rulesOf)
    .flatMap(({ pool }) => (pool.endsWith(runsPoolSuffix) ? [] : pool));
  const names = [...inUse.map(({ name }) => name), ...poolQueues.names(), ...declared];
  return [...new Set(names)].toSorted();
}

export function showPool(deps: PoolViewDeps, name: string, types: readonly TaskType[]): PoolView {
  const pool = deps.named.get("pool", name) ?? emptyPool;
  const waiters = deps.poolQueues.of(name);
  const holders = pool.permits.map(([id]) => id);
  const gangs = gangsWaiting(deps, name);
  const tasks = waiters?.first(limits.poolWaitersShown) ?? [];
  const first = [...tasks, ...gangs].slice(0, limits.poolWaitersShown).map(({ id }) => id);
  const rule = ruleInForce(deps, [...holders, ...first.slice(0, 1)]) ?? declaredRule(name, types);
  const tables = types.flatMap((type) => tablesOf(type, name));
  return {
    name,
    ...showLimits(pool.limit, rule),
    types: [...new Set(tables.map(({ type }) => type))],
    tables,
    holders: holders.map((id) => showTask(deps, id)),
    waiting: (waiters?.size() ?? 0) + gangs.length,
    waiters: first.map((id) => showTask(deps, id)),
    held: whyPoolHeld(deps, name)?.text ?? null,
  };
}

/** Like `showPool`, with the tasks of paused types. No queue has those, so this is slower. */
export function showPools(
  deps: PoolViewDeps,
  names: readonly string[],
  types: readonly TaskType[],
): readonly PoolView[] {
  const byPool = Map.groupBy(waitingForType(deps), ({ pool }) => pool);
  return names.map((name) => {
    const byType = Map.groupBy(byPool.get(name) ?? [], ({ type }) => type);
    const pausedTypes = Array.from(byType, ([type, tasks]) => ({ type, waiting: tasks.length }));
    return { ...showPool(deps, name, types), ...(byType.size > 0 && { pausedTypes }) };
  });
}

function* waitingForType({ named, replica, startGate }: PoolViewDeps) {
  const paused = new Set(named.all("pause").map(({ name }) => name));
  if (paused.size === 0) return;
  for (const { published: record } of replica.liveTasks()) {
    if (record === undefined || !paused.has(record.decided.spec.type)) continue;
    const { spec } = record.decided;
    const pool = permitRule(spec)?.pool;
    if (pool === undefined || hasBegun(record.decided)) continue;
    if (startGate.blocker(record)?.kind === "type-paused") yield { pool, type: spec.type };
  }
}

/** The gangs that may not ask for permits: the pool is too small, or it is not their turn. */
function gangsWaiting({ gangs, named }: PoolViewDeps, name: string): readonly TaskRecord[] {
  return gangs.waiting().filter(({ id, decided: { spec } }) => {
    if (spec.concurrency?.pool !== name) return false;
    const isTooLarge = poolShortfall(spec, (pool) => named.get("pool", pool)) !== undefined;
    const kind = gangs.standingOf(id)?.kind;
    return isTooLarge || kind === "behind" || kind === "capped";
  });
}

/** The steps of a workflow repeat its table, so equal ones are listed once. */
function tablesOf(type: TaskType, pool: string): readonly PoolTableView[] {
  const tables = rulesOf(type)
    .filter((rule) => rule.pool === pool)
    .map((rule) => {
      const { limit, rate, per } = showLimits(undefined, rule);
      return { type: type.name, limit, rate, per };
    });
  return [...new Map(tables.map((table) => [JSON.stringify(table), table])).values()];
}

function showLimits(override: number | undefined, rule: Partial<PoolRule> = {}) {
  return {
    limit: override ?? rule.limit ?? null,
    declaredLimit: rule.limit ?? null,
    overridden: override !== undefined,
    per: rule.per ?? null,
    rate: rule.rate === undefined ? null : formatRate(rule.rate),
  };
}

/** Tasks keep the table that they were submitted with, and the smallest limit applies. */
function ruleInForce({ replica }: PoolViewDeps, ids: readonly TaskId[]): PoolRule | undefined {
  return strictest(
    ids
      .flatMap((id) => replica.rows.get(id)?.record ?? [])
      .flatMap(({ decided }) => permitRule(decided.spec) ?? []),
  );
}

function showTask({ replica, startGate, members }: PoolViewDeps, id: TaskId): PoolTaskView {
  const row = replica.rows.get(id);
  if (row === undefined)
    return { id, type: null, name: null, state: null, node: null, value: null };
  const { record, bucket, node } = row;
  const closedState = bucket === "open" || bucket === "claimed" ? null : bucket;
  return {
    id,
    type: row.type,
    name: row.details?.name ?? null,
    state: record === undefined ? closedState : startGate.stateOf(record),
    node: node === undefined ? null : members.nameOf(node),
    value: record === undefined ? null : shownValue(record),
  };
}

function shownValue({ decided: { spec } }: TaskRecord): string | null {
  const per = permitRule(spec)?.per;
  if (per === undefined) return null;
  const all = { ...runVariables(undefined, spec), defaults: { [per]: perValueOf(spec) } };
  return maskVariables(spec, all).variables[per]?.slice(0, limits.labelBytesMax) ?? null;
}

/** The holders that a task without a permit waits for. */
export function holdersAhead(deps: PoolViewDeps, record: TaskRecord): readonly PoolTaskView[] {
  const { spec } = record.decided;
  const rule = permitRule(spec);
  if (!rule || deps.startGate.blocker(record)?.kind !== "no-permit") return [];
  const own = laneOf(deps.ports.hash, spec);
  const { permits } = deps.named.get("pool", rule.pool) ?? emptyPool;
  return permits.flatMap(([id, , , , lane]) =>
    lane === own && id !== record.id ? showTask(deps, id) : [],
  );
}
