import { offerFor } from "../../core/driver/offer.ts";
import type { TaskId } from "../../core/ids.ts";
import { hasHome } from "../../core/placement/accounts.ts";
import { needsGpus, suits, wantedDriver } from "../../core/placement/eligible.ts";
import type { Start } from "../../core/placement/plan.ts";
import {
  type ClaimTurn,
  comparePick,
  isSized,
  type Queue,
  type QueueSummary,
  type ReadyQueues,
  scanDepthMax,
  type WaitingTask,
} from "../../core/placement/ready-queue.ts";
import { fitOf, mayFitOnCards } from "../../core/resources/room.ts";
import { type Needs, needsKey, needsOf, hasOwnSecrets } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { secretsOf } from "../../core/task-type/run-variables.ts";
import { startsFrom } from "../base/session.ts";
import type { AbsentAccounts } from "../execution/absent-accounts.ts";
import { ownTypeFault } from "../execution/attempt-plan.ts";
import { needsKeeper, type SlotGroup, type Worker } from "../execution/workers.ts";
import type { LiveTask } from "../replica/replica.ts";
import type { ClaimAhead } from "./claim-ahead.ts";
import { createClaimOrder, type ClaimOrder } from "./claim-order.ts";
import { createPlanner, type Planner, type PlannerDeps } from "./planner.ts";
import {
  createWaitingTasks,
  type WaitingCallbacks,
  type WaitingDeps,
  type WaitingTasks,
} from "./waiting-tasks.ts";

interface PickerDeps extends PlannerDeps, WaitingDeps {
  readonly absentAccounts: AbsentAccounts;
  readonly claimAhead: ClaimAhead;
}

/** Matches claimable tasks with free workers. */
export interface Picker extends Omit<WaitingTasks, "queues" | "takeOut" | "dropBlocked"> {
  /** Gives each free worker the first waiting task that it may take. Looks at all tasks anew. */
  pick(): void;
  /** A cheaper `pick`, for when nothing has changed but that a worker is free. */
  refill(): void;
  /** A free worker for a new task, unless a waiting task needs it, or another node is better. */
  freeWorkerFor(needs: Needs, spec?: TaskSpec): Worker | undefined;
  readonly nodeForInputs: Planner["nodeForInputs"];
  readonly wouldStart: Planner["wouldStart"];
  /** This node's part of a new plan. */
  plannedHere(): readonly Start[];
  /** Whether a waiting task could use this node's GPUs, if they were free. */
  awaitsOwnGpus(): boolean;
  /** The same for a task with these needs. */
  readonly mayUseOwnGpus: (needs: Needs) => boolean;
  waiting(): number;
  queues(): readonly QueueSummary[];
  readonly lists: ReadyQueues["lists"];
}

export interface PickerCallbacks extends Pick<WaitingCallbacks, "expire" | "awaitPermit"> {
  /** Claims the task for the worker. Returns false if no claim can be proposed now. */
  take(task: LiveTask, worker: Worker): boolean;
}

/** How often to look for changes that nothing reports: of the time, type files or peers' vitals. */
const reviewMs = 1_000;

interface State {
  readonly deps: PickerDeps;
  readonly callbacks: PickerCallbacks;
  readonly waiting: WaitingTasks;
  readonly planner: Planner;
  readonly claimOrder: ClaimOrder;
  /** The tasks with resources that have joined a queue since the last pick. */
  arrivals: WaitingTask[];
  /** Set while new tasks with resources are collected for one plan. */
  cancelBatch?: (() => void) | undefined;
  cancelReview?: (() => void) | undefined;
  cancelTurn?: (() => void) | undefined;
}

export function createPicker(deps: PickerDeps, callbacks: PickerCallbacks): Picker {
  const claimOrder = createClaimOrder(deps);
  const waiting = createWaitingTasks(deps, {
    ...callbacks,
    queued: (task) => onQueued(state, task),
    withdrawn(id) {
      claimOrder.forget(id);
      const resources = waiting.entryOf(id)?.needs.resources;
      if (resources) planner.setAside.wake(Object.keys(resources));
      deps.gpuCap.withdrawn(id);
    },
  });
  const { queues } = waiting;
  const planner = createPlanner(deps, queues, (needs) => runsHere(state, needs));
  const state: State = { deps, callbacks, waiting, planner, claimOrder, arrivals: [] };
  return {
    ...waiting,
    withdraw(id) {
      waiting.withdraw(id);
      // Not at once, because the caller is mid-change.
      if (planner.dependsOn(id)) pickAfter(state, 0);
    },
    pick: () => pickAnew(state),
    refill: () => pick(state),
    freeWorkerFor: (needs, spec) => freeWorkerFor(state, needs, spec),
    nodeForInputs(needs, named) {
      refresh(state);
      return planner.nodeForInputs(needs, named);
    },
    wouldStart(tasks) {
      refresh(state);
      return planner.wouldStart(tasks);
    },
    plannedHere() {
      refresh(state);
      if (queues.size() === 0) return [];
      return planner.ownStarts().filter(({ task }) => !awaitsReading(deps, task.needs));
    },
    awaitsOwnGpus: () => awaitsOwnGpus(state, () => true),
    mayUseOwnGpus: (needs) => mayClaim(deps) && mayUseOwnGpus(state, needs),
    waiting: queues.size,
    queues: queues.summaries,
    lists: queues.lists,
    reset() {
      waiting.reset();
      planner.clear();
      claimOrder.clear();
      deps.claimAhead.reset();
      state.cancelReview?.();
      state.cancelTurn?.();
      state.cancelBatch?.();
      state.cancelReview = state.cancelTurn = state.cancelBatch = undefined;
      state.arrivals = [];
    },
  };
}

function onQueued(state: State, task: WaitingTask): void {
  if (!isSized(task)) return pick(state);
  state.deps.gpuCap.queued(task);
  const front = state.waiting.queues.queueOf(task)?.front ?? [];
  // No plan reaches that far.
  if (comparePick(task, front[scanDepthMax] ?? task) > 0) return;
  state.arrivals.push(task);
  if (state.cancelBatch !== undefined) return;
  pick(state);
  if (state.waiting.entryOf(task.id) !== undefined) beginBatch(state);
}

/** Once a task has to wait, those that come at the same moment share one plan. */
function beginBatch(state: State): void {
  state.cancelBatch ??= state.deps.ports.clock.after(0, () => {
    state.cancelBatch = undefined;
    if (state.arrivals.length > 0) pick(state);
  });
}

function mayChangePlan({ waiting, planner }: State, task: WaitingTask): boolean {
  const queue = waiting.queues.queueOf(task);
  return queue?.front[0] === task && !planner.needsNoPlan(queue);
}

function mayClaim({ session, members }: PickerDeps): boolean {
  return startsFrom(session) !== undefined && members.mayClaim();
}

function refresh({ deps, planner }: State): void {
  deps.fairShare.recount();
  planner.invalidate();
}

function pickAnew(state: State): void {
  state.planner.setAside.clear();
  pick(state);
}

function pick(state: State): void {
  const { deps, claimOrder, planner } = state;
  const arrivals = state.arrivals.splice(0);
  deps.claimAhead.assignSlots();
  if (!mayClaim(deps)) return planner.clear();
  claimOrder.reset();
  refresh(state);
  const isNew = (head: WaitingTask): boolean => !planner.setAside.has(head);
  if (deps.session.gpuUse && awaitsOwnGpus(state, isNew)) deps.session.gpuUse.watch();
  // Such a task may change what is kept, and plain tasks take slots without a plan.
  if (arrivals.some((task) => mayChangePlan(state, task))) planner.ownStarts();
  while (pickOnce(state));
  pickAhead(state);
  const waits = [claimOrder.nextIn(), planner.nextIn(), deps.gpuCap.takeRetryMs()];
  const nextMs = Math.min(...waits.map((ms) => ms ?? Infinity));
  if (nextMs < Infinity) pickAfter(state, nextMs);
  if (planner.needsReview()) reviewLater(state);
}

/** Returns whether to repeat: a group may have stayed idle for a task that a later group took. */
function pickOnce(state: State): boolean {
  let [hasIdled, shouldRepeat] = [false, false];
  for (const group of state.deps.workers.groups()) {
    // Idle GPU slots would cost each plain task a second pass.
    if (group.isForGpus && !state.waiting.queues.hasSized()) continue;
    for (const worker of group.free) {
      const isTaken = pickFor(state, group, () => worker);
      shouldRepeat ||= isTaken && hasIdled;
      hasIdled ||= !isTaken;
      if (!isTaken) break;
    }
  }
  return shouldRepeat;
}

function pickAhead(state: State): void {
  const { claimAhead, workers } = state.deps;
  const { queues } = state.waiting;
  // Slots go to these claims first, which would bypass the resources kept for a waiting task.
  if (queues.hasSized()) return;
  for (const group of workers.groups()) {
    const workerFor = (task: WaitingTask): Worker | undefined =>
      claimAhead.allows(task.needs, queues.queueOf(task)?.size() ?? 0)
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

function reviewLater(state: State): void {
  const { deps, waiting, planner } = state;
  state.cancelReview ??= deps.ports.clock.after(reviewMs, () => {
    state.cancelReview = undefined;
    if (mayClaim(deps)) waiting.dropBlocked();
    pickAnew(state);
    if (mayClaim(deps) && waiting.queues.size() > 0) planner.ownStarts();
    planner.announce();
  });
}

/** Returns whether a task was taken. Tasks that cannot be claimed now leave their queue. */
function pickFor(
  state: State,
  group: SlotGroup,
  workerFor: (task: WaitingTask) => Worker | undefined,
): boolean {
  for (let entry = nextFor(state, group); entry; entry = nextFor(state, group)) {
    const worker = workerFor(entry);
    if (worker === undefined) break;
    const isTaken = take(state, entry, worker);
    state.planner.invalidate();
    if (isTaken) return true;
    worker.standIn?.release();
  }
  return false;
}

function nextFor(state: State, group: SlotGroup): WaitingTask | undefined {
  const { deps, planner, claimOrder } = state;
  let choice: ReturnType<Planner["choiceIn"]> = [];
  function accepts(needs: Needs, head: WaitingTask, queue: Queue): boolean {
    const isPlanned = needsKeeper(group) || needs.driver === undefined;
    if (isPlanned && planner.setAside.has(head)) return false;
    if (!canStart(state, group, needs, head.priority)) return false;
    choice = needsKeeper(group) ? planner.choiceIn(queue) : "by-rank";
    return choice === "by-rank" || choice.length > 0;
  }
  function turnOf(task: WaitingTask): ClaimTurn {
    if (choice !== "by-rank" && !choice.includes(task)) return "later";
    if (task.gang !== undefined && !hasVacancy(deps, task.gang)) return "later";
    if (!deps.gpuCap.admits(task) || deps.gpuCap.isPaused(task)) return "later";
    return choice === "by-rank" ? claimOrder.turnOf(task) : "first";
  }
  // The oldest task of another node is the one that it has most likely just claimed.
  const isAhead = group.free.size === 0 && !deps.members.isAlone();
  return state.waiting.queues.first(
    accepts,
    turnOf,
    isAhead ? deps.ports.random.float() : undefined,
  );
}

/** External workers claim without a plan. */
function hasVacancy({ gangs, options }: PickerDeps, gang: TaskId): boolean {
  return gangs.vacanciesOf(gang)?.nodes.includes(options.nodeId) === true;
}

function take({ deps, callbacks, waiting }: State, entry: WaitingTask, worker: Worker): boolean {
  const task = waiting.takeOut(entry.id);
  if (task === undefined) return false;
  const { spec, value } = task.working.decided;
  // An edit may just have changed what the task needs.
  const isSame = value.rev === 0 || needsKey(needsOf(spec)) === needsKey(entry.needs);
  const isTaken = isSame && callbacks.take(task, worker);
  if (isTaken) deps.fairShare.tookTurn(entry.owner, entry.bottleneck);
  else waiting.postpone(task.id);
  return isTaken;
}

function freeWorkerFor(state: State, needs: Needs, spec?: TaskSpec): Worker | undefined {
  const { deps, planner } = state;
  // A temporary node first hands over its vote on a new task.
  if (!mayClaim(deps) || deps.session.temporary !== undefined) return undefined;
  // Under the cap, a new task goes through the queue, where all nodes see its place.
  if (deps.gpuCap.applies(needs)) return undefined;
  if (!hasHome(deps.session.accountFacts, needs)) return undefined;
  if (needs.resources !== undefined && state.cancelBatch !== undefined) return undefined;
  if (state.arrivals.length > 0) pick(state);
  refresh(state);
  for (const group of deps.workers.groups()) {
    const [worker] = group.free;
    if (worker === undefined || !canStart(state, group, needs, -Infinity)) continue;
    if (!needsKeeper(group) || planner.takesNew(needs, spec)) return worker;
    if (needs.resources !== undefined) beginBatch(state);
  }
  return undefined;
}

/** Whether a free worker of the group could start such a task now, whatever the plan says. */
function canStart(state: State, group: SlotGroup, needs: Needs, priority: number): boolean {
  const { workers, gpuCap } = state.deps;
  if (needsKeeper(group) && awaitsReading(state.deps, needs)) return false;
  const fit = fitOf(needs, workers.roomOf(group));
  if (fit === "never" || fit === "later" || !matches(state, group, needs)) return false;
  if (!needs.preemptible) return true;
  const wouldPreempt = (task: WaitingTask): boolean =>
    task.priority >= priority && canStart(state, group, task.needs, task.priority);
  return !gpuCap.mayAdmitSoon().some(wouldPreempt);
}

/** An old reading must neither start a GPU task, nor stop another task for it. */
function awaitsReading({ session }: PickerDeps, needs: Needs): boolean {
  return session.gpuUse?.isKnown() === false && needsGpus(needs);
}

function runsHere(state: State, needs: Needs): boolean {
  const { workers } = state.deps;
  if (!mayClaim(state.deps) || fitOf(needs, workers.ledger.room()) === "never") return false;
  return hasSlotFor(state, needs);
}

function awaitsOwnGpus(state: State, counts: (head: WaitingTask) => boolean): boolean {
  const { gpuCap } = state.deps;
  const { queues } = state.waiting;
  if (!queues.hasSized() || !mayClaim(state.deps)) return false;
  // Not `admits`, which refuses every task for which no card is available.
  const isWithinCap = (task: WaitingTask): boolean => !gpuCap.isReached(task);
  for (const { needs, front } of queues.all()) {
    const [head] = front;
    if (head === undefined || !counts(head) || !mayUseOwnGpus(state, needs)) continue;
    if (front.slice(0, scanDepthMax).some(isWithinCap)) return true;
  }
  return false;
}

function mayUseOwnGpus(state: State, needs: Needs): boolean {
  if (!needsGpus(needs)) return false;
  return mayFitOnCards(needs, state.deps.workers.ledger.room()) && hasSlotFor(state, needs);
}

function hasSlotFor(state: State, needs: Needs): boolean {
  const { workers } = state.deps;
  return [...workers.groups()].some(
    (group) =>
      needsKeeper(group) &&
      (group.free.size > 0 || [...group.members].some(workers.acceptsTasks)) &&
      matches(state, group, needs),
  );
}

/** Whether the group's workers could run such a task, resources aside. */
function matches(state: State, group: SlotGroup, needs: Needs): boolean {
  return suits(group, needs) && hasType(state, needs) && mayRun(state, group, needs);
}

function hasType(state: State, needs: Needs): boolean {
  if (ownTypeFault(state.deps, needs) === undefined) return true;
  reviewLater(state);
  return false;
}

function mayRun({ deps }: State, group: SlotGroup, needs: Needs): boolean {
  if (!deps.absentAccounts.admits(needs)) return false;
  const offer = offerFor(group, deps.workers.offers(), wantedDriver(needs));
  if (offer === undefined || offer.problem !== undefined) return false;
  if (group.driver === undefined && !deps.health.fences.admits(needs)) return false;
  if (offer.takesSecrets) return true;
  if (hasOwnSecrets(needs)) return false;
  return secretsOf(deps.ports.types.lookup(needs.type)?.type, needs.step).length === 0;
}
