import type { TaskId } from "../../core/ids.ts";
import { namedId, valueIn } from "../../core/named/named.ts";
import { emptyPool, type Pool } from "../../core/pool/pool.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { needsKey, needsOf } from "../../core/spec/needs.ts";
import type { Loop, Resettable } from "../base/lifecycle.ts";
import { errorMessage, isCaughtUp } from "../base/session.ts";
import { createTurns, type Turns } from "../base/turns.ts";
import { type AgainInMs, createWorkQueue } from "../base/work-queue.ts";
import { propose } from "../groups/propose.ts";
import type { NamedRecords } from "../named/named-records.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import { findDeleted } from "./holders.ts";
import { keyOf, planPool, type PlannerDeps, type PoolMemory, type PoolPlan } from "./planner.ts";

interface GranterDeps extends PlannerDeps {
  readonly named: NamedIndex;
  readonly namedRecords: NamedRecords;
}

/**
 * Grants and returns the permits of each pool, in one change for each batch. The pool's voters take
 * turns. @see docs/protocol.md#pools
 */
export type Granter = Loop & Resettable;

const retryMs = 250;
/** A pool in use is also checked for what no record announces, such as a new worker. */
const recheckMs = 1_000;

/** A pool that has tasks, permits or recent starts. */
interface ActivePool extends PoolMemory {
  readonly name: string;
  readonly id: TaskId;
  /** Set while permits are being taken back, or missing records fetched. */
  isRepairing: boolean;
}

interface State {
  readonly deps: GranterDeps;
  readonly pools: Map<string, ActivePool>;
  readonly turns: Turns;
}

export function createGranter(deps: GranterDeps): Granter {
  const { ports, named, members, poolQueues } = deps;
  const state: State = { deps, pools: new Map(), turns: createTurns(deps) };
  const queue = createWorkQueue<string>(deps, {
    name: "pools",
    concurrency: Infinity,
    scan() {
      for (const { name } of named.all("pool")) queue.add(name);
      for (const name of poolQueues.names()) queue.add(name);
    },
    work: (name) => work(state, name),
    onError(error, pool) {
      ports.log.debug("could not change a pool", { pool, reason: errorMessage(error) });
      return recheckMs * (0.5 + ports.random.float());
    },
  });
  poolQueues.onTouched(queue.add);
  named.onChange("pool", (name, { id }) => {
    state.turns.forget(id);
    queue.add(name);
  });
  members.onChange(() => {
    for (const name of state.pools.keys()) queue.add(name);
  });
  return {
    start: queue.start,
    stop: queue.stop,
    reset() {
      queue.reset();
      state.pools.clear();
      state.turns.clear();
    },
  };
}

async function work(state: State, name: string): Promise<AgainInMs> {
  const active: ActivePool = state.pools.get(name) ?? {
    name,
    id: namedId(state.deps.ports.hash, "pool", name),
    isRepairing: false,
    idleSince: new Map(),
    countedSince: new Map(),
    passedOver: new Map(),
    deleted: new Set(),
  };
  state.pools.set(name, active);
  const againInMs = await pass(state, active);
  if (againInMs === undefined) state.pools.delete(name);
  return againInMs;
}

async function pass(state: State, active: ActivePool): Promise<AgainInMs> {
  const { session, replica, members, options, poolQueues } = state.deps;
  if (!isCaughtUp(session)) return retryMs;
  const isAwaited = poolQueues.of(active.name) !== undefined;
  const record = replica.live(active.id)?.published;
  const pool = valueIn(record, "pool");
  if (record === undefined || pool === undefined) {
    return isAwaited ? create(state, active) : undefined;
  }
  if (!isAwaited && pool.permits.length + pool.starts.length === 0) return undefined;
  const voters = votersOf(record);
  const mayAct = voters.includes(options.nodeId) || hasAbandonedAttempt(state.deps, pool);
  if (!mayAct || members.whyUndecided(voters) !== undefined) return recheckMs;
  return advance(state, active, record, pool);
}

async function advance(
  { deps, turns }: State,
  active: ActivePool,
  record: TaskRecord,
  pool: Pool,
): Promise<number> {
  const plan = await planPool(deps, active.name, pool, active);
  const hasRepairs = !active.isRepairing && plan.unused.length + plan.missing.length > 0;
  if (plan.next !== pool || hasRepairs) {
    const waitMs = turns.inMs(active.id, votersOf(record).filter(deps.members.isAlive));
    if (waitMs > 0) return waitMs;
  }
  turns.forget(active.id);
  if (hasRepairs) void repair(deps, active, plan);
  if (plan.next !== pool && !(await change(deps, record, plan))) return retryMs;
  return Math.min(recheckMs, Math.max(1, plan.endsInMs));
}

/** A pool has no voters before its first use, so all live nodes take turns. */
async function create({ deps, turns }: State, { id, name }: ActivePool): Promise<number> {
  const waitMs = turns.inMs(id, [deps.options.nodeId, ...deps.members.others()]);
  if (waitMs > 0) return waitMs;
  turns.forget(id);
  await deps.namedRecords.update("pool", name, (pool) => pool ?? emptyPool);
  return recheckMs;
}

/** Only the owner of such an attempt knows that it has ended, so it acts even if it is no voter. */
function hasAbandonedAttempt({ replica, options }: GranterDeps, { permits }: Pool): boolean {
  return permits.some(([id]) => {
    const row = replica.rows.get(id);
    return row?.bucket === "SKIPPED" && row.node === options.nodeId;
  });
}

/** Returns false if the voters decided nothing. */
async function change(
  { namedRecords }: GranterDeps,
  base: TaskRecord,
  { next, now }: PoolPlan,
): Promise<boolean> {
  // One fast clock must not end a rate's period early.
  const hasStarts = next.starts.length + (valueIn(base, "pool")?.starts.length ?? 0) > 0;
  const result = await namedRecords.propose(base, "pool", next, hasStarts ? now : undefined);
  return result.kind === "decided";
}

/**
 * Runs beside the passes, because it waits for other registers. An edit that changes nothing fences
 * an unused permit: a claim names its revision, so either that claim or the edit is decided.
 */
async function repair(deps: GranterDeps, active: ActivePool, plan: PoolPlan): Promise<void> {
  const { clock, log } = deps.ports;
  active.isRepairing = true;
  try {
    const fences = plan.unused.map((record) => {
      const { spec } = record.decided;
      active.passedOver.set(needsKey(needsOf(spec)), clock.monotonic());
      return propose(deps, record, { spec });
    });
    const [deleted] = await Promise.all([findDeleted(deps, plan.missing), ...fences]);
    active.deleted = new Set(
      plan.missing.filter(({ permit: [id] }) => deleted.includes(id)).map(keyOf),
    );
  } catch (error) {
    log.debug("could not take back a permit", { pool: active.name, reason: errorMessage(error) });
  }
  active.isRepairing = false;
}
