import { leastFailed, retryYieldMs, yieldsRetry } from "../../core/health/retry-order.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { bytesOfAll, largeBlobs } from "../../core/output/large-files.ts";
import { graceMs, lagOf } from "../../core/peer/lag.ts";
import { rankOf } from "../../core/placement/rank.ts";
import type { ClaimTurn, WaitingTask } from "../../core/placement/ready-queue.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { isGangMember, needsPermit } from "../../core/spec/kinds.ts";
import { isSensor } from "../../core/spec/spec.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { withOwnFiles } from "../health/explain-health.ts";
import type { Health } from "../health/health.ts";
import type { Members } from "../membership/members.ts";
import type { DataIndex } from "../replica/data-index.ts";
import type { Replica } from "../replica/replica.ts";
import { rootTask } from "../replica/root-task.ts";
import { sensorNodes } from "./sensor-nodes.ts";

export interface ClaimOrderDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
  readonly health: Health;
  readonly dataIndex: DataIndex;
}

/** Decides when this node may claim a task whose node the plan leaves open, from its rank. */
export interface ClaimOrder {
  turnOf(task: WaitingTask): ClaimTurn;
  /** Milliseconds until the first `later` task of this pass becomes `due`; undefined if none. */
  nextIn(): number | undefined;
  /** Call this before each pass over the waiting tasks. */
  reset(): void;
  /** Call this when the task is no longer waiting. */
  forget(id: TaskId): void;
  clear(): void;
}

/** Each rank waits this much longer than the previous one, so that claims rarely collide. */
const rankWaitMs = 250;
/** A task with a permit keeps its pool waiting, which costs more than a collision. */
const permitRankWaitMs = 25;
const rankWaitMsMax = 5_000;
const fileRanksMax = 8;

/** Time for a machine that stays on to claim a scheduled run. */
const sleeperWaitMs = 5_000;
/** Time for a machine that sleeps to hand over a new task. The move ends the wait. */
const handoverWaitMs = 2_000;

interface Turn {
  /** The monotonic time from which this node may claim the task. */
  readonly from: number;
  /** The membership version for which this was computed. */
  readonly version: number;
  readonly seenAt: number;
}

export function createClaimOrder(deps: ClaimOrderDeps): ClaimOrder {
  const { members } = deps;
  const { clock } = deps.ports;
  const turns = new Map<TaskId, Turn>();
  let next = Number.POSITIVE_INFINITY;

  function turnFor(task: WaitingTask): Turn {
    const known = turns.get(task.id);
    const version = members.version();
    if (known?.version === version) return known;
    const seenAt = known?.seenAt ?? clock.monotonic();
    const waitMs = sensorWaitMs(deps, task) ?? rankedWaitMs(deps, task);
    const totalMs = waitMs + handoverWaitOf(deps, task);
    const from = totalMs === 0 ? 0 : seenAt + totalMs;
    const turn = { from, version, seenAt };
    turns.set(task.id, turn);
    return turn;
  }

  return {
    turnOf(task) {
      if (members.isAlone()) return "first";
      const { from, seenAt } = turnFor(task);
      if (from === 0) return "first";
      const left = from + extraMs(from - seenAt, lagOf(clock)) - clock.monotonic();
      if (left <= 0) return "due";
      // The lag may end sooner.
      next = Math.min(next, left, rankWaitMsMax);
      return "later";
    },
    nextIn: () => (next === Number.POSITIVE_INFINITY ? undefined : next),
    reset() {
      next = Number.POSITIVE_INFINITY;
    },
    forget: (id) => turns.delete(id),
    clear: () => turns.clear(),
  };
}

/** A node that lags hears of claims late. Without this, all would compete for every task. */
export function extraMs(waitMs: number, lagMs: number): number {
  return graceMs((lagMs * Math.min(waitMs, rankWaitMsMax)) / 1_000);
}

/** A claim would compete with the move, and a `rerun` attempt would get no lease during it. */
export function handoverWaitOf(
  { replica, members, options }: ClaimOrderDeps,
  task: WaitingTask,
): number {
  const record = replica.live(task.id)?.working;
  const sleeps = (voter: NodeId): boolean => voter !== options.nodeId && members.sleeps(voter);
  return record !== undefined && votersOf(record).every(sleeps) ? handoverWaitMs : 0;
}

/** A scheduled run must not depend on a machine that sleeps if another one has room for it. */
export function sleeperWaitOf(
  deps: ClaimOrderDeps,
  task: WaitingTask,
  nodes: readonly NodeId[],
): number {
  const { members } = deps;
  if (!nodes.some(members.sleeps) || !isScheduled(deps, task)) return 0;
  // A server that is starting takes its run in a moment.
  return members.eligible(task.needs, "syncing").every(members.sleeps) ? 0 : sleeperWaitMs;
}

function rankedWaitMs(deps: ClaimOrderDeps, task: WaitingTask): number {
  const { members, options } = deps;
  const [record, all] = [deps.replica.live(task.id)?.working, members.preferred(task.needs)];
  const nodes = record === undefined ? all : withOwnFiles(deps, record, all);
  const waitMs = sleeperWaitOf(deps, task, nodes);
  if (waitMs === 0 || members.sleeps(options.nodeId)) return waitMs + waitMsFor(deps, task, nodes);
  const stayingOn = nodes.filter((node) => !members.sleeps(node));
  return waitMsFor(deps, task, stayingOn);
}

function isScheduled({ replica }: ClaimOrderDeps, { id }: WaitingTask): boolean {
  const record = replica.live(id)?.working;
  return record !== undefined && rootTask(replica, record).decided.spec.schedule !== undefined;
}

/**
 * The node that the origin named for the fast ballot ranks before all others. Nodes on which the
 * task has failed more often than on others rank last.
 */
function waitMsFor(deps: ClaimOrderDeps, task: WaitingTask, nodes: readonly NodeId[]): number {
  const self = deps.options.nodeId;
  const { id, fast } = task;
  // A gang needs many workers, and one that put its own tasks first could starve it.
  if (fast === self || isGangMember(task.needs)) return 0;
  const record = deps.replica.live(id)?.working;
  const failedOn = record === undefined ? [] : deps.health.failedNodes.of(record);
  if (yieldsRetry(self, nodes, failedOn)) return retryYieldMs;
  const best = leastFailed(nodes, failedOn);
  const isLast = nodes.includes(self) && !best.includes(self);
  const isNamed = fast !== undefined && nodes.includes(fast);
  const unnamed = best.filter((node) => node !== fast);
  const rank = isLast ? best.length : rankOf(deps.ports.hash, id, self, unnamed);
  const hasPermit = needsPermit(task.needs) && !isLast;
  const stepMs = hasPermit ? permitRankWaitMs : rankWaitMs;
  const ahead = rank + Number(isNamed) + ranksForFiles(deps, record, unnamed.length);
  return Math.min(ahead * stepMs, rankWaitMsMax);
}

/**
 * A node that lacks most of a task's large files lets the others go first, as they may have them.
 * @see Zaharia et al., "Delay Scheduling", 2010
 */
function ranksForFiles(
  { ports, options }: ClaimOrderDeps,
  record: TaskRecord | undefined,
  nodes: number,
): number {
  const blobs = nodes > 1 ? largeBlobs(record?.decided.spec.files ?? [], options.largeBytes) : [];
  const heldBytes = blobs.reduce((sum, { sha256 }) => sum + ports.files.heldBytes(sha256), 0);
  return heldBytes < bytesOfAll(blobs) / 2 ? Math.min(nodes, fileRanksMax) : 0;
}

/** The checks of a sensor go round, because its condition may hold on only one node. */
function sensorWaitMs(deps: ClaimOrderDeps, { id }: WaitingTask): number | undefined {
  const decided = deps.replica.live(id)?.working.decided;
  if (!decided?.value.n || !isSensor(decided.spec.retry)) return undefined;
  const nodes = sensorNodes(deps.members, decided.spec);
  const rank = (nodes.indexOf(deps.options.nodeId) + decided.value.n) % nodes.length;
  return Math.min((rank || 0) * rankWaitMs, rankWaitMsMax);
}
