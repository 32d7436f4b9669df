import type { TaskId } from "../../core/ids.ts";
import { bottleneckOf } from "../../core/placement/fair-share.ts";
import { timeoutClassOf } from "../../core/placement/kept-room.ts";
import {
  createReadyQueues,
  type ReadyQueues,
  type WaitingTask,
} from "../../core/placement/ready-queue.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { gangOf } from "../../core/spec/kinds.ts";
import { needsOf } from "../../core/spec/needs.ts";
import { expiryOf } from "../../core/task/expiry.ts";
import { awaitsGang, endsWithChange, type StartBlocker } from "../../core/task/start-blocker.ts";
import { createTimerQueue, type TimerQueue } from "../base/timer-queue.ts";
import type { AbsentDirectories } from "../execution/absent-directories.ts";
import { declines, type WallTimeDeps } from "../execution/wall-time.ts";
import { type AbsentDataDeps, lacksData } from "../health/absent-data.ts";
import { lacksHome } from "../health/explain-health.ts";
import { leftBy } from "../health/left-to-others.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import type { FairShare } from "./fair-share.ts";
import { sensorNodes } from "./sensor-nodes.ts";
import { timeLimitOf } from "./time-limit.ts";

export interface WaitingDeps extends WallTimeDeps, Pick<AbsentDataDeps, "dataIndex"> {
  readonly replica: Replica;
  readonly absentDirectories: AbsentDirectories;
  readonly startGate: StartGate;
  readonly fairShare: FairShare;
}

/** Queues the tasks that this node could claim, and watches the other open ones. */
export interface WaitingTasks {
  readonly queues: ReadyQueues;
  /** Re-evaluates a task, and queues, delays, holds, expires or ignores it. */
  reconsider(id: TaskId): void;
  /** Re-evaluates a task after a delay, because it could not be claimed now. */
  postpone(id: TaskId, pauseMs?: number): void;
  /** Removes a task that is no longer OPEN from the queues. */
  withdraw(id: TaskId): void;
  /** Re-evaluates the HELD tasks. Call this when the membership changes. */
  reconsiderHeld(): void;
  /** Undefined if the task is in no queue. */
  entryOf(id: TaskId): WaitingTask | undefined;
  /** Removes a task from its queue. Returns it unless it has become blocked in the meantime. */
  takeOut(id: TaskId): LiveTask | undefined;
  /** Removes blocked tasks from the front of each queue, where they hide others from the plan. */
  dropBlocked(): void;
  reset(): void;
}

export interface WaitingCallbacks {
  queued(task: WaitingTask): void;
  withdrawn(id: TaskId): void;
  /** Closes a task that was not claimed before it expired. */
  expire(task: LiveTask): void;
  /** Reports a task that lacks only a permit of its pool. */
  awaitPermit(task: LiveTask): void;
}

const claimRetryMs = 250;
const cleanupPollMs = 1_000;
/** Nothing announces that the node with a task's unsaved files has been away for too long. */
const leftPollMs = 60_000;

interface State {
  readonly deps: WaitingDeps;
  readonly callbacks: WaitingCallbacks;
  readonly queues: ReadyQueues;
  readonly waiting: Map<TaskId, WaitingTask>;
  /** Open tasks that cannot be decided, or are declined, until the membership changes. */
  readonly held: Set<TaskId>;
  readonly timers: TimerQueue;
}

export function createWaitingTasks(deps: WaitingDeps, callbacks: WaitingCallbacks): WaitingTasks {
  const queues = createReadyQueues(deps.fairShare.compare);
  const state: State = {
    deps,
    callbacks,
    queues,
    waiting: new Map(),
    held: new Set(),
    timers: createTimerQueue(deps.ports.clock, (id) => reconsider(state, id)),
  };
  return {
    queues,
    reconsider: (id) => reconsider(state, id),
    postpone: (id, pauseMs = claimRetryMs) => state.timers.at(deps.ports.clock.now() + pauseMs, id),
    reconsiderHeld() {
      const held = [...state.held];
      state.held.clear();
      // All are queued before any is picked, or the first would overtake those ahead of it.
      for (const entry of held.flatMap((id) => enqueue(state, id) ?? [])) callbacks.queued(entry);
    },
    withdraw: (id) => withdraw(state, id),
    entryOf: (id) => state.waiting.get(id),
    takeOut: (id) => takeOut(state, id),
    dropBlocked() {
      for (const { front } of queues.all()) {
        for (let [head] = front; head && isBlocked(deps, head); [head] = front) {
          withdraw(state, head.id);
          reconsider(state, head.id);
        }
      }
    },
    reset() {
      for (const each of [queues, state.waiting, state.held, state.timers]) each.clear();
    },
  };
}

function reconsider(state: State, id: TaskId): void {
  const entry = enqueue(state, id);
  if (entry !== undefined) state.callbacks.queued(entry);
}

/** Returns the task's entry if it has newly joined a queue. */
function enqueue(state: State, id: TaskId): WaitingTask | undefined {
  const { deps, waiting, queues } = state;
  const task = deps.replica.live(id);
  if (task?.published === undefined || task.isHandingOver === true) return undefined;
  const { working } = task;
  const blocker = deps.startGate.blocker(working);
  if (blocker !== undefined) {
    waitFor(state, task, blocker);
    return undefined;
  }
  watchExpiry(state, task);
  if (leavesToOthers(deps, working)) {
    const left = leftBy(deps.members, working, deps.options.nodeId);
    if (left) state.timers.at(deps.ports.clock.now() + Math.min(left.forMs, leftPollMs), id);
    return void state.held.add(id);
  }
  if (waiting.has(id)) return undefined;
  const entry = waitingTask(deps, working);
  waiting.set(id, entry);
  queues.add(entry);
  return entry;
}

function leavesToOthers(deps: WaitingDeps, record: TaskRecord): boolean {
  const { spec } = record.decided;
  if (deps.absentDirectories.includes(spec)) return true;
  if (lacksData(deps, spec, deps.options.nodeId)) return true;
  if (leftBy(deps.members, record, deps.options.nodeId)) return true;
  if (lacksHome(deps, record, deps.options.nodeId)) return true;
  const nodes = spec.checksFor && sensorNodes(deps.members, spec);
  return nodes?.includes(deps.options.nodeId) === false || declines(deps, record);
}

/** Arranges for a blocked task to be reconsidered when its blocker may have cleared. */
function waitFor(state: State, task: LiveTask, blocker: StartBlocker): void {
  // A node that takes work again may be the one that a gang lacks.
  if (awaitsGang(blocker)) state.held.add(task.id);
  if (endsWithChange(blocker)) return watchExpiry(state, task);
  switch (blocker.kind) {
    // These are reconsidered when the record changes or its recovery ends.
    case "not-open":
    case "recovering":
      return;
    case "no-permit":
      state.callbacks.awaitPermit(task);
      return watchExpiry(state, task);
    // No record announces that a cleanup was deleted, or that its preferred node has gone.
    case "cleanup":
    case "cleanup-elsewhere":
      state.timers.forget(task.id);
      return state.timers.at(state.deps.ports.clock.now() + cleanupPollMs, task.id);
    case "held":
      return void state.held.add(task.id);
    case "expired":
      return state.callbacks.expire(task);
    case "delayed":
      watchExpiry(state, task);
      return state.timers.at(state.deps.ports.clock.now() + blocker.waitMs, task.id);
  }
}

function watchExpiry({ timers }: State, { id, working }: LiveTask): void {
  const expires = expiryOf(working);
  if (expires !== undefined) timers.at(expires, id);
}

function withdraw({ waiting, held, queues, timers, callbacks }: State, id: TaskId): void {
  held.delete(id);
  timers.forget(id);
  callbacks.withdrawn(id);
  const entry = waiting.get(id);
  if (entry === undefined) return;
  waiting.delete(id);
  queues.remove(entry);
}

function takeOut(state: State, id: TaskId): LiveTask | undefined {
  const { deps } = state;
  withdraw(state, id);
  const task = deps.replica.live(id);
  if (task === undefined) return undefined;
  // Check again, because timers can fire late.
  const blocker = deps.startGate.blocker(task.working);
  if (blocker !== undefined) waitFor(state, task, blocker);
  else if (leavesToOthers(deps, task.working)) reconsider(state, id);
  else return task;
  return undefined;
}

function isBlocked({ replica, startGate }: WaitingDeps, { id }: WaitingTask): boolean {
  const record = replica.live(id)?.working;
  return record === undefined || startGate.blocker(record) !== undefined;
}

function waitingTask(deps: WaitingDeps, record: TaskRecord): WaitingTask {
  const { id, fast } = record;
  const { spec, value } = record.decided;
  const gang = gangOf(spec);
  // The members of a gang stay together in their queue.
  const { createdAt } = (gang && deps.replica.live(gang)?.working) ?? record;
  const timeoutMs = spec.resources || gang ? timeLimitOf(deps, spec).timeoutMs : Infinity;
  return {
    id,
    priority: spec.priority,
    createdAt,
    owner: deps.replica.rows.ownerOf(record),
    bottleneck: bottleneckOf(spec),
    needs: needsOf(spec),
    ...(fast !== undefined && value.n === 0 && { fast }),
    ...(spec.member?.gang && { gang, gangSize: spec.member.gang.size }),
    ...timeoutClassOf(timeoutMs),
  };
}
