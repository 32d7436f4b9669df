import { correctedTime } from "../../core/membership/clocks.ts";
import type { Waiter } from "../../core/placement/pool-waiters.ts";
import { whyWaiting } from "../../core/placement/why.ts";
import { excessOf, type Permit, type Pool, type Starts } from "../../core/pool/pool.ts";
import { grant, settle } from "../../core/pool/step.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { gangOf } from "../../core/spec/kinds.ts";
import { type Needs, needsKey, needsOf } from "../../core/spec/needs.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { GpuCap } from "../dispatch/gpu-cap.ts";
import type { Handovers } from "../dispatch/overdue.ts";
import type { Picker } from "../dispatch/picker.ts";
import { clusterTypeFault, isRunnable, workerGroups } from "../execution/worker-groups.ts";
import type { Workers } from "../execution/workers.ts";
import type { StartGate } from "../query/start-gate.ts";
import { type Holder, holdersOf, type HoldersDeps } from "./holders.ts";
import type { PoolQueues } from "./pool-queues.ts";

export interface PlannerDeps extends HoldersDeps {
  readonly ports: EnginePorts;
  readonly session: Session;
  readonly workers: Workers;
  readonly startGate: StartGate;
  readonly picker: Picker;
  readonly gpuCap: GpuCap;
  readonly handovers: Handovers;
  readonly poolQueues: PoolQueues;
}

export type PermitDeps = Omit<PlannerDeps, "merger">;

/** What one node remembers about a pool. It only decides when to act, so it may be lost. */
export interface PoolMemory {
  /** Since when each permit has been unclaimed or unknown (monotonic). */
  idleSince: ReadonlyMap<string, number>;
  /** Since when each entry of `starts` has been known (monotonic). */
  countedSince: ReadonlyMap<string, number>;
  /** When tasks with these needs last had to give a permit back (monotonic). */
  readonly passedOver: Map<string, number>;
  /** The permits, by `keyOf`, whose tasks no member has a record of. */
  deleted: ReadonlySet<string>;
}

export function keyOf({ permit }: Holder): string {
  return permit.slice(0, 4).join();
}

/** The work that a pool needs now. */
export interface PoolPlan {
  /** The same object if the value needs no change. */
  readonly next: Pool;
  /** The time for which `next` was computed, in Unix milliseconds. */
  readonly now: number;
  /** When the next start stops counting against a rate; Infinity if none counts. */
  readonly endsInMs: number;
  /** Open tasks whose permits should be taken back. */
  readonly unused: readonly TaskRecord[];
  /** Holders whose records should be fetched from other nodes. */
  readonly missing: readonly Holder[];
}

/** A permit that has not been claimed for this long may go to another task. */
const idleMsMax = 5_000;
/** How long tasks that gave a permit back come last: longer while their nodes are still busy. */
const passedOverMs = { min: 10_000, max: 60_000 };

export async function planPool(
  deps: PlannerDeps,
  name: string,
  pool: Pool,
  memory: PoolMemory,
): Promise<PoolPlan> {
  const holders = (await holdersOf(deps, pool.permits)).map((holder): Holder => {
    const isDeleted = holder.record === undefined && memory.deleted.has(keyOf(holder));
    // An edit may have taken the task out of this pool before its claim.
    const { spec, value } = holder.record?.decided ?? {};
    const isEdited = holder.state !== "unknown" && (value?.rev ?? 0) > holder.permit[3];
    const hasLeft = isEdited && !spec?.progress && spec?.concurrency?.pool !== name;
    return isDeleted || (hasLeft && holder.state !== "void")
      ? { ...holder, state: "spent" }
      : holder;
  });
  const states = new Map(holders.map(({ permit, state }) => [permit, state]));
  const now = correctedTime(deps.ports.clock.now(), deps.members.time());
  const leftMs = timeLeft(deps, pool, memory, now);
  // Cluster time lags after the clocks were set forward, and would date a start in the past.
  const latest = Math.max(now, deps.ports.clock.now());
  const stateOf = (permit: Permit) => states.get(permit) ?? "unknown";
  const settled = settle(pool, stateOf, latest, (entry) => leftMs(entry) <= 0);
  const idle = longIdle(deps, holders, memory);
  const unclaimed = idle.filter(({ state }) => state === "unclaimed");
  const wasted = unclaimed.filter((holder) => isWasted(deps, name, settled, holder));
  const unused = new Set([...inExcess(settled, holders), ...withTheirGangs(wasted, holders)]);
  return {
    next: grant(settled, applicants(deps, name, settled, memory)),
    now,
    endsInMs: Math.min(...settled.starts.map(leftMs)),
    unused: [...unused].flatMap(({ record }) => record ?? []),
    missing: idle.filter(({ state }) => state === "unknown"),
  };
}

/**
 * An entry from a fast clock ends too late, so it also ends once it has been known for a period.
 */
function timeLeft({ ports }: PlannerDeps, { starts }: Pool, memory: PoolMemory, now: number) {
  const at = ports.clock.monotonic();
  const known = memory.countedSince;
  const sinceOf = (entry: Starts) => known.get(entry.join()) ?? at;
  memory.countedSince = new Map(starts.map((entry) => [entry.join(), sinceOf(entry)]));
  return (entry: Starts): number => {
    const [, until, , periodMs] = entry;
    return Math.min(until - now, sinceOf(entry) + periodMs - at);
  };
}

function longIdle(
  { ports }: PlannerDeps,
  holders: readonly Holder[],
  memory: PoolMemory,
): readonly Holder[] {
  const now = ports.clock.monotonic();
  const idleSince = new Map<string, number>();
  const found = holders.filter((holder) => {
    if (holder.state !== "unclaimed" && holder.state !== "unknown") return false;
    const since = memory.idleSince.get(keyOf(holder)) ?? now;
    idleSince.set(keyOf(holder), since);
    return now - since >= idleMsMax;
  });
  memory.idleSince = idleSince;
  return found;
}

/** The newest unclaimed permits of lanes whose limit was lowered. */
function inExcess(pool: Pool, holders: readonly Holder[]): readonly Holder[] {
  const unclaimed = holders.filter(({ state }) => state === "unclaimed");
  return [...Map.groupBy(unclaimed, ({ permit: [, , , , lane] }) => lane)].flatMap(([lane, all]) =>
    all.toReversed().slice(0, excessOf(pool, lane)),
  );
}

const gangIn = ({ record }: Holder) => record && gangOf(record.decided.spec);

/** A gang needs all its permits, so those that it got later would only hold up the pool. */
function withTheirGangs(wasted: readonly Holder[], holders: readonly Holder[]): readonly Holder[] {
  const gangs = new Set(wasted.map(gangIn).filter((gang) => gang !== undefined));
  const isPeer = (holder: Holder) => {
    const gang = gangIn(holder);
    return holder.state === "unclaimed" && gang !== undefined && gangs.has(gang);
  };
  return [...wasted, ...holders.filter(isPeer)];
}

/** Whether the holder cannot start, or keeps the permit from a task that has a free worker. */
function isWasted(deps: PlannerDeps, name: string, pool: Pool, holder: Holder): boolean {
  const { record, permit } = holder;
  if (record === undefined) return false;
  const blocker = deps.startGate.blocker(record);
  // Without a quorum the task cannot be changed, and may be claimed on the other side.
  if (blocker !== undefined) return blocker.kind !== "held" && blocker.kind !== "no-permit";
  const own = needsOf(record.decided.spec);
  if (!canUsePermit(deps, name, own, deps.replica.rows.ownerOf(record))) return true;
  const isRival = (needs: Needs, owner: string) =>
    needsKey(needs) !== needsKey(own) &&
    canUsePermit(deps, name, needs, owner) &&
    hasFreeWorker(deps, needs);
  const rivals = deps.poolQueues.of(name)?.next(pool, isRival) ?? [];
  const [, , , , lane] = permit;
  const { spec } = record.decided;
  // Room is kept for a gang only while it has all its permits, so it would starve otherwise.
  const priorityMin = gangOf(spec) === undefined ? -Infinity : spec.priority + 1;
  return rivals.some((rival) => rival.lane === lane && rival.priority >= priorityMin);
}

/** The tasks to consider for a permit, in order. */
function applicants(
  deps: PlannerDeps,
  name: string,
  pool: Pool,
  { passedOver }: PoolMemory,
): readonly Waiter[] {
  const now = deps.ports.clock.monotonic();
  for (const [key, at] of passedOver) if (now - at >= passedOverMs.max) passedOver.delete(key);
  function isLast(needs: Needs): boolean {
    const at = passedOver.get(needsKey(needs));
    return at !== undefined && (now - at < passedOverMs.min || !hasFreeWorker(deps, needs));
  }
  const waiters = deps.poolQueues.of(name);
  const found = (passedOver.size === 0 ? [false] : [false, true]).flatMap(
    (last) =>
      waiters?.next(
        pool,
        (needs, owner) => isLast(needs) === last && canUsePermit(deps, name, needs, owner),
      ) ?? [],
  );
  const waiting = found.filter((waiter) => isStillWaiting(deps, waiter));
  const owed = waiting.filter((waiter) => deps.handovers.owesPermit(name, waiter));
  // `grant` passes over their second mention.
  return [...owed, ...waiting];
}

/** A task can also be blocked by its group or by the membership, which changes no record of it. */
function isStillWaiting(deps: PlannerDeps, { id }: Waiter): boolean {
  const record = deps.replica.live(id)?.published;
  if (record !== undefined && deps.startGate.blocker(record)?.kind === "no-permit") return true;
  deps.poolQueues.recheck(id);
  // The picker reports the task again when the other blocker has cleared.
  deps.picker.reconsider(id);
  return false;
}

export function hasFreeWorker(deps: PermitDeps, needs: Needs): boolean {
  return whyWaiting(needs, clusterTypeFault(deps, needs), workerGroups(deps, needs)) === "";
}

export function canUsePermit(deps: PermitDeps, name: string, needs: Needs, owner: string): boolean {
  if (deps.handovers.closesPool(name, { needs, owner })) return false;
  return isRunnable(deps, needs) && !deps.gpuCap.isReached({ needs, owner });
}
