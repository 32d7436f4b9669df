// Finds the overdue attempts to stop for a permit. @see docs/protocol.md#preemption

import type { TaskId } from "../../core/ids.ts";
import {
  type PermitHolder,
  permitVictims,
  withoutPermits,
} from "../../core/placement/permit-victims.ts";
import type { Waiter } from "../../core/placement/pool-waiters.ts";
import { planId } from "../../core/placement/ready-queue.ts";
import type { Permit, Pool } from "../../core/pool/pool.ts";
import { permitState } from "../../core/pool/step.ts";
import { permitRule } from "../../core/task/permit-rule.ts";
import { isToldToStop } from "../../core/task/preemption.ts";
import { allowanceOf } from "../dispatch/overdue.ts";
import type { Stop } from "../dispatch/preempter.ts";
import { isRemoteDriver } from "../membership/known-drivers.ts";
import { type PoolReasonDeps, whyPoolHeld } from "../query/pool-reasons.ts";
import { canUsePermit, hasFreeWorker, type PermitDeps } from "./planner.ts";

type Deps = PermitDeps & PoolReasonDeps;

/** This node's part. A pool makes way for one task or gang at a time. */
export function stopsForPermits(deps: Deps): readonly Stop[] {
  const pools = deps.runs.all().flatMap(({ id }) => {
    const record = deps.replica.live(id)?.working;
    if (record === undefined || !allowanceOf(deps, record)?.isOver) return [];
    return permitRule(record.decided.spec)?.pool ?? [];
  });
  return [...new Set(pools)].flatMap((name) => stopIn(deps, name) ?? []);
}

function stopIn(deps: Deps, name: string): Stop | undefined {
  const pool = deps.named.get("pool", name);
  if (pool === undefined || whyPoolHeld(deps, name) !== undefined) return undefined;
  const holders = pool.permits.flatMap((permit) => holderOf(deps, permit) ?? []);
  const choices = applicants(deps, name, withoutPermits(pool, holders)).flatMap((waiters) => {
    const [task] = waiters;
    const victims = permitVictims(pool, holders, waiters);
    return task && victims && deps.gpuCap.wouldAdmit(task) ? { task, victims } : [];
  });
  const placed = withPlaces(
    deps,
    choices.map(({ task }) => task),
  );
  const first = choices.find(({ task }) => placed.includes(task));
  if (first === undefined || !isNextFor(deps, name, first.task)) return undefined;
  const victims = first.victims.flatMap(({ id }) => {
    const record = deps.replica.live(id)?.working;
    const started = record?.started[record.decided.value.n];
    return started?.node === deps.options.nodeId ? { id, startedAt: started.at } : [];
  });
  return { task: first.task, victims };
}

/** Undefined if the task keeps its permit, whoever waits. */
function holderOf(deps: Deps, permit: Permit): PermitHolder | undefined {
  const [id, , attempt, , lane] = permit;
  const record = deps.replica.live(id)?.working;
  if (record === undefined) return hasEnded(deps, id) ? { id, lane, isLeaving: true } : undefined;
  const state = permitState(permit, record);
  if (state === "spent" || state === "void") return { id, lane, isLeaving: true };
  const node = record.started[attempt]?.node;
  if (state !== "started" || node === undefined || !deps.members.isAlive(node)) return undefined;
  const isLeaving = isToldToStop(record, attempt);
  const allowance = allowanceOf(deps, record);
  return isLeaving || allowance?.isOver ? { id, lane, isLeaving, allowance } : undefined;
}

/** A skipped attempt may still be running. */
function hasEnded({ replica }: Deps, id: TaskId): boolean {
  const bucket = replica.rows.get(id)?.bucket;
  return bucket !== undefined && bucket !== "SKIPPED";
}

/** In the order of granting. The members of a gang share an entry. */
function applicants(deps: Deps, name: string, pool: Pool): readonly (readonly Waiter[])[] {
  const waiters = deps.poolQueues
    .of(name)
    ?.next(pool, (needs, owner) => canUsePermit(deps, name, needs, owner));
  const waiting = (waiters ?? []).filter(({ id }) => {
    const record = deps.replica.live(id)?.published;
    return record !== undefined && deps.startGate.blocker(record)?.kind === "no-permit";
  });
  return [...Map.groupBy(waiting, planId).values()];
}

/** Those that would start if they had permits. The plan has no batch jobs or external workers. */
function withPlaces(deps: Deps, tasks: readonly Waiter[]): readonly Waiter[] {
  if (tasks.length === 0) return [];
  const planned = deps.picker.wouldStart(tasks);
  return tasks.filter((task) => {
    const { needs, gang } = task;
    const needsOnlyWorker = needs.resources === undefined || isRemoteDriver(deps, needs.driver);
    return planned.has(task) || (!gang && needsOnlyWorker && hasFreeWorker(deps, needs));
  });
}

/**
 * False until the task for which the last victim has ended is claimed. Until then, the counts of
 * permits and GPUs do not show it. A gang's other victims stop at the pace of their own nodes.
 */
function isNextFor({ handovers, replica }: Deps, name: string, { gang }: Waiter): boolean {
  return handovers.current().every(({ pool, to, endedAt }) => {
    const { value, spec } = replica.live(to)?.working.decided ?? {};
    if (pool !== name || endedAt === undefined || value?.phase !== "OPEN") return true;
    return gang !== undefined && spec?.member?.group === gang;
  });
}
