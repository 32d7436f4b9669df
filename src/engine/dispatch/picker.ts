import { offerFor } from "../../core/driver/offer.ts";
import type { TaskId } from "../../core/ids.ts";
import { hasTags, type Needs, needsOf, wantedDriver } from "../../core/placement/eligible.ts";
import { expiryOf } from "../../core/placement/expiry.ts";
import { bottleneckOf } from "../../core/placement/fair-share.ts";
import {
  type ClaimTurn,
  createReadyQueues,
  type QueueSummary,
  type ReadyQueues,
  type WaitingTask,
} from "../../core/placement/ready-queue.ts";
import { endsWithChange, type StartBlocker } from "../../core/placement/start-blocker.ts";
import { secretsOf } from "../../core/task-type/run-variables.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { startsFrom, type Session } from "../base/session.ts";
import { createTimerQueue, type TimerQueue } from "../base/timer-queue.ts";
import type { AbsentAccounts } from "../execution/absent-accounts.ts";
import type { AbsentDirectories } from "../execution/absent-directories.ts";
import { typeFault } from "../execution/attempt-plan.ts";
import { declines } from "../execution/wall-time.ts";
import type { SlotGroup, Worker, Workers } from "../execution/workers.ts";
import type { Health } from "../health/health.ts";
import type { Members } from "../membership/members.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import type { ClaimAhead } from "./claim-ahead.ts";
import { createClaimOrder, type ClaimOrder, hasBetterCards } from "./claim-order.ts";
import type { FairShare } from "./fair-share.ts";
import type { GpuCap } from "./gpu-cap.ts";
import { createHoldBack, type HoldBack } from "./hold-back.ts";
import { sensorNodes } from "./sensor-nodes.ts";

interface PickerDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly workers: Workers;
  readonly health: Health;
  readonly absentDirectories: AbsentDirectories;
  readonly absentAccounts: AbsentAccounts;
  readonly startGate: StartGate;
  readonly claimAhead: ClaimAhead;
  readonly fairShare: FairShare;
  readonly gpuCap: GpuCap;
}

/** Matches claimable tasks with free workers. */
export interface Picker {
  /** Re-evaluates a task, and queues, delays, holds, expires or ignores it. */
  reconsider(id: TaskId): void;
  /** Re-evaluates a task after a delay, because it could not be claimed now. */
  postpone(id: TaskId, pauseMs?: number): void;
  /** Removes a task that is no longer OPEN from the queues. */
  withdraw(id: TaskId): void;
  /** Re-evaluates the HELD tasks. Call this when the membership changes. */
  reconsiderHeld(): void;
  /** Gives each free worker the first waiting task that it can run. */
  pick(): void;
  /** A free worker that can run a new task. If one is free, no older task is waiting for it. */
  freeWorkerFor(needs: Needs): Worker | undefined;
  waiting(): number;
  queues(): readonly QueueSummary[];
  readonly lists: ReadyQueues["lists"];
  /** Undefined if the task is in no queue. */
  entryOf(id: TaskId): WaitingTask | undefined;
  readonly firstInLine: HoldBack["firstInLine"];
  /** Names the tasks for which this node frees places. */
  expect(tasks: readonly WaitingTask[]): void;
  reset(): void;
}

export interface PickerCallbacks {
  /** Claims the task for the worker. Returns false if no claim can be proposed now. */
  take(task: LiveTask, worker: Worker): boolean;
  /** Closes a task that was not claimed before it expired. */
  expire(task: LiveTask): void;
  /** Reports a task that lacks only a permit of its pool. */
  awaitPermit(task: LiveTask): void;
}

/** Retry delays for a task that could not be claimed, and for one whose type is missing here. */
const claimRetryMs = 250;
const typePollMs = 1_000;
const cleanupPollMs = 1_000;

interface State {
  readonly deps: PickerDeps;
  readonly callbacks: PickerCallbacks;
  readonly queues: ReadyQueues;
  readonly waiting: Map<TaskId, WaitingTask>;
  /** Open tasks that cannot be decided, or are declined, until the membership changes. */
  readonly held: Set<TaskId>;
  readonly timers: TimerQueue;
  readonly claimOrder: ClaimOrder;
  readonly holdBack: HoldBack;
  cancelTypePoll: (() => void) | undefined;
  cancelTurn: (() => void) | undefined;
}

export function createPicker(deps: PickerDeps, callbacks: PickerCallbacks): Picker {
  const queues = createReadyQueues(deps.fairShare.compare);
  const claimOrder = createClaimOrder(deps);
  const state: State = {
    deps,
    callbacks,
    queues,
    waiting: new Map(),
    held: new Set(),
    timers: createTimerQueue(deps.ports.clock, (id) => reconsider(state, id)),
    claimOrder,
    holdBack: createHoldBack(deps, {
      queues,
      turnOf: claimOrder.turnOf,
      has: (task) => state.waiting.get(task.id) === task,
      matches: (group, needs) => matches(state, group, needs),
    }),
    cancelTypePoll: undefined,
    cancelTurn: undefined,
  };
  return {
    reconsider: (id) => reconsider(state, id),
    postpone: (id, pauseMs = claimRetryMs) => state.timers.at(deps.ports.clock.now() + pauseMs, id),
    reconsiderHeld() {
      const held = [...state.held];
      state.held.clear();
      for (const id of held) reconsider(state, id);
    },
    withdraw(id) {
      withdraw(state, id);
      // Others may now have what was kept for it. Not at once, because the caller is mid-change.
      if (state.holdBack.task() === id) pickAfter(state, 0);
    },
    pick: () => pick(state),
    freeWorkerFor: (needs) => freeWorkerFor(state, needs),
    waiting: () => state.waiting.size,
    queues: state.queues.summaries,
    lists: queues.lists,
    entryOf: (id) => state.waiting.get(id),
    firstInLine: state.holdBack.firstInLine,
    expect(tasks) {
      if (state.holdBack.expect(tasks)) pick(state);
    },
    reset: () => reset(state),
  };
}

function reset(state: State): void {
  state.queues.clear();
  state.waiting.clear();
  state.held.clear();
  state.timers.clear();
  state.claimOrder.clear();
  state.deps.claimAhead.reset();
  state.holdBack.clear();
  state.cancelTypePoll?.();
  state.cancelTurn?.();
  state.cancelTypePoll = undefined;
  state.cancelTurn = undefined;
}

function reconsider(state: State, id: TaskId): void {
  const { deps, waiting, queues } = state;
  const task = deps.replica.live(id);
  if (task?.published === undefined || task.isHandingOver === true) return;
  const { working } = task;
  const blocker = deps.startGate.blocker(working);
  if (blocker !== undefined) return waitFor(state, task, blocker);
  watchExpiry(state, task);
  if (leavesToOthers(deps, working)) return void state.held.add(id);
  if (waiting.has(id)) return;
  const entry = waitingTask(working, deps.replica.rows.ownerOf(working));
  waiting.set(id, entry);
  queues.add(entry);
  if (deps.gpuCap.applies(entry.needs) && queues.sizeOf(entry) === 1) deps.gpuCap.pause(entry);
  pick(state);
}

function leavesToOthers(deps: PickerDeps, record: TaskRecord): boolean {
  const { spec } = record.decided;
  if (deps.absentDirectories.includes(spec)) return true;
  const nodes = spec.checksFor && sensorNodes(deps.members, spec);
  return nodes?.includes(deps.options.nodeId) === false || declines(deps, record);
}

/** Arranges for a blocked task to be reconsidered when its blocker may have cleared. */
function waitFor(state: State, task: LiveTask, blocker: StartBlocker): void {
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

function withdraw({ waiting, held, queues, timers, claimOrder }: State, id: TaskId): void {
  held.delete(id);
  timers.forget(id);
  claimOrder.forget(id);
  const entry = waiting.get(id);
  if (entry === undefined) return;
  waiting.delete(id);
  queues.remove(entry);
}

function pick(state: State): void {
  const { deps, claimOrder } = state;
  deps.claimAhead.assignSlots();
  if (startsFrom(deps.session) === undefined || !deps.members.mayClaim()) return;
  claimOrder.reset();
  deps.fairShare.recount();
  while (pickOnce(state));
  pickAhead(state);
  const nextMs = Math.min(claimOrder.nextIn() ?? Infinity, deps.gpuCap.takeRetryMs() ?? Infinity);
  if (nextMs < Infinity) pickAfter(state, nextMs);
}

/** Returns whether to repeat: a group may have stayed idle for a task that a later group took. */
function pickOnce(state: State): boolean {
  let idleFor: TaskId | undefined;
  for (const group of state.deps.workers.groups()) {
    for (const worker of group.free) {
      if (pickFor(state, group, () => worker)) continue;
      idleFor ??= state.holdBack.task();
      break;
    }
  }
  return idleFor !== undefined && !state.waiting.has(idleFor);
}

function pickAhead(state: State): void {
  const { claimAhead, workers } = state.deps;
  // Slots go to these claims first, which would bypass the resources kept for a waiting task.
  if (state.queues.hasSized()) return;
  for (const group of workers.groups()) {
    const workerFor = (task: WaitingTask): Worker | undefined =>
      claimAhead.allows(task.needs, state.queues.sizeOf(task))
        ? claimAhead.standIn(group, task.id)
        : undefined;
    while (claimAhead.hasRoom(group) && pickFor(state, group, workerFor));
  }
}

function pickAfter(state: State, delayMs: number): void {
  state.cancelTurn?.();
  state.cancelTurn = state.deps.ports.clock.after(delayMs, () => {
    state.cancelTurn = undefined;
    pick(state);
  });
}

/** Returns whether a task was taken. Tasks that cannot be claimed now leave their queue. */
function pickFor(
  state: State,
  group: SlotGroup,
  workerFor: (task: WaitingTask) => Worker | undefined,
): boolean {
  const { deps, callbacks, queues, holdBack } = state;
  const accepts = (needs: Needs, task: WaitingTask): boolean =>
    holdBack.allows(group, needs, task) && matches(state, group, needs);
  function turnOf(task: WaitingTask): ClaimTurn {
    if (!holdBack.allows(group, task.needs, task)) return "later";
    const turn = holdBack.turnOf(task);
    // Otherwise the tasks that prefer this node would take every slot before it.
    return turn === "due" && holdBack.task() === task.id ? "first" : turn;
  }
  function next(): WaitingTask | undefined {
    holdBack.update();
    // The oldest task of another node is the one that it has most likely just claimed.
    const isAhead = group.free.size === 0 && !deps.members.isAlone();
    return queues.first(accepts, turnOf, isAhead ? deps.ports.random.float() : undefined);
  }
  function take(waiting: WaitingTask, worker: Worker): boolean {
    withdraw(state, waiting.id);
    const task = deps.replica.live(waiting.id);
    if (task === undefined) return false;
    // Check again: timers can fire late, and an edit may just have changed what the task needs.
    const blocker = deps.startGate.blocker(task.working);
    if (blocker !== undefined) waitFor(state, task, blocker);
    else if (leavesToOthers(deps, task.working)) reconsider(state, task.id);
    else if (fits(task, waiting, worker) && callbacks.take(task, worker)) return true;
    else state.timers.at(deps.ports.clock.now() + claimRetryMs, task.id);
    return false;
  }
  function fits({ working }: LiveTask, waiting: WaitingTask, { standIn }: Worker): boolean {
    const needs = needsOf(working.decided.spec);
    return accepts(needs, waiting) && (standIn === undefined || needs.resources === undefined);
  }
  for (let waiting = next(); waiting; waiting = next()) {
    const worker = workerFor(waiting);
    if (worker === undefined) break;
    if (take(waiting, worker)) {
      deps.fairShare.tookTurn(waiting.owner, waiting.bottleneck);
      return true;
    }
    worker.standIn?.release();
  }
  return false;
}

/** Whether the group's workers could run such a task, resources aside. */
function matches(state: State, group: SlotGroup, needs: Needs): boolean {
  return hasTags(needs.tags, group.tags) && hasType(state, needs) && mayRun(state, group, needs);
}

/** Nothing reports changes to type files, so poll while a task is waiting for one. */
function hasType(state: State, { type }: Needs): boolean {
  const { types, clock } = state.deps.ports;
  if (typeFault(types.lookup(type)) === undefined) return true;
  state.cancelTypePoll ??= clock.after(typePollMs, () => {
    state.cancelTypePoll = undefined;
    pick(state);
  });
  return false;
}

function mayRun({ deps }: State, group: SlotGroup, needs: Needs): boolean {
  if (!deps.absentAccounts.admits(needs)) return false;
  const offer = offerFor(group, deps.workers.offers(), wantedDriver(needs));
  if (offer === undefined || offer.problem !== undefined) return false;
  if (group.driver === undefined && !deps.health.fences.admits(needs)) return false;
  if (offer.takesSecrets) return true;
  return secretsOf(deps.ports.types.lookup(needs.type)?.type, needs.step).length === 0;
}

function freeWorkerFor(state: State, needs: Needs): Worker | undefined {
  const { session, workers, members } = state.deps;
  if (startsFrom(session) === undefined || !members.mayClaim()) return undefined;
  // A temporary node first hands over its vote on a new task.
  if (session.temporary !== undefined) return undefined;
  if (hasBetterCards(state.deps, needs)) return undefined;
  for (const group of workers.groups()) {
    const [worker] = group.free;
    if (worker === undefined || !matches(state, group, needs)) continue;
    state.holdBack.update();
    if (state.holdBack.allows(group, needs)) return worker;
  }
  return undefined;
}

function waitingTask({ id, createdAt, fast, decided }: TaskRecord, owner: string): WaitingTask {
  const { priority } = decided.spec;
  const isNamed = fast !== undefined && decided.value.n === 0;
  return {
    id,
    priority,
    createdAt,
    owner,
    bottleneck: bottleneckOf(decided.spec),
    needs: needsOf(decided.spec),
    ...(isNamed ? { fast } : {}),
  };
}
