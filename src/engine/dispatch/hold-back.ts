import type { TaskId } from "../../core/ids.ts";
import type { Needs } from "../../core/placement/eligible.ts";
import { rankOf } from "../../core/placement/rank.ts";
import {
  type ClaimTurn,
  compareFairly,
  type ReadyQueues,
  type WaitingTask,
} from "../../core/placement/ready-queue.ts";
import { amountOf } from "../../core/resources/resources.ts";
import { fitOf, holdFor, namesWith } from "../../core/resources/room.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { SlotGroup, Workers } from "../execution/workers.ts";
import type { Members } from "../membership/members.ts";
import type { FairShare } from "./fair-share.ts";
import type { GpuCap } from "./gpu-cap.ts";

interface HoldBackDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
  readonly workers: Workers;
  readonly fairShare: FairShare;
  readonly gpuCap: GpuCap;
}

interface Waiting {
  readonly queues: ReadyQueues;
  has(task: WaitingTask): boolean;
  turnOf(task: WaitingTask): ClaimTurn;
  /** Whether the group's workers could run such a task, resources aside. */
  matches(group: SlotGroup, needs: Needs): boolean;
}

/**
 * Keeps resources for one waiting task, so that a stream of smaller ones cannot starve it.
 * @see docs/protocol.md#resources
 */
export interface HoldBack {
  /** Chooses that task again. Call this before the other methods whenever something may differ. */
  update(): void;
  /** Whether the group may start such a task now. Without `task`, it is behind all waiting ones. */
  allows(group: SlotGroup, needs: Needs, task?: WaitingTask): boolean;
  /** The first tasks of each queue that the cap admits, in the order of starting. */
  firstInLine(): readonly WaitingTask[];
  /** Keeps the places that a preemption frees from preemptible tasks. True if that is a change. */
  expect(tasks: readonly WaitingTask[]): boolean;
  turnOf(task: WaitingTask): ClaimTurn;
  /** The task for which resources are kept. */
  task(): TaskId | undefined;
  clear(): void;
}

/**
 * The preferred node may be busy for days. So after each such wait, one more node keeps resources
 * for the first task in line.
 */
const widenAfterMs = 60_000;
/** For how many tasks of one queue places are freed at once. */
const lineDepth = 32;

interface State {
  readonly deps: HoldBackDeps;
  readonly waiting: Waiting;
  favoured: WaitingTask | undefined;
  expected: readonly WaitingTask[];
  /**
   * The task for which another was last kept from starting. It keeps its turn against other owners,
   * whose share falls as the node drains, and who would otherwise fill the node again.
   */
  drainingFor?: WaitingTask;
  /** The groups whose free slot only the favoured task, or one ahead of it, may take. */
  keptGroups: readonly SlotGroup[];
  /** The first task with resources that this node could run, and the monotonic time since when. */
  first: { readonly id: TaskId; readonly since: number } | undefined;
}

export function createHoldBack(deps: HoldBackDeps, waiting: Waiting): HoldBack {
  const state: State = {
    deps,
    waiting,
    favoured: undefined,
    expected: [],
    keptGroups: [],
    first: undefined,
  };
  return {
    update: () => update(state),
    allows(group, needs, task) {
      const { favoured, keptGroups } = state;
      const fit = fitOf(needs, deps.workers.roomOf(group));
      if (fit === "never" || fit === "later") return false;
      if (isExcluded(state, group, needs, task)) return false;
      if (favoured === undefined || (fit === "now" && !keptGroups.includes(group))) return true;
      const isAhead =
        task !== undefined && compareFairly(deps.fairShare.compare, task, favoured) <= 0;
      if (isAhead && !keepsTurn(state, task)) return true;
      state.drainingFor = favoured;
      return false;
    },
    firstInLine: () => firstInLine(state),
    expect(tasks) {
      const before = state.expected;
      state.expected = tasks;
      return before.length !== tasks.length || before.some((task) => !tasks.includes(task));
    },
    turnOf: (task) => turnHere(state, task),
    task: () => state.favoured?.id,
    clear() {
      state.first = undefined;
      favour(state, undefined);
    },
  };
}

function isExcluded(state: State, group: SlotGroup, needs: Needs, task?: WaitingTask): boolean {
  const { gpuCap } = state.deps;
  if (needs.preemptible) return wouldBePreempted(state, group, task?.priority ?? -Infinity);
  // Under the cap, a new task goes through the queue, where all nodes see its place.
  return task ? !gpuCap.admits(task) || gpuCap.isPaused(task) : gpuCap.applies(needs);
}

/** Whether an ordinary task waits only for a stop here, or for this node's turn to claim it. */
function wouldBePreempted(
  { deps, waiting, expected, favoured }: State,
  group: SlotGroup,
  priority: number,
): boolean {
  const outranks = (task: WaitingTask): boolean =>
    !task.needs.preemptible && task.priority >= priority;
  if (expected.some((task) => outranks(task) && waiting.has(task))) return true;
  // What is kept for a preemptible task is free for an ordinary one.
  const fits = favoured?.needs.preemptible ? ["now", "held"] : ["now"];
  const fitsNow = (needs: Needs, task: WaitingTask): boolean =>
    outranks(task) &&
    fits.includes(fitOf(needs, deps.workers.roomOf(group))) &&
    waiting.matches(group, needs) &&
    (deps.gpuCap.admits(task) || deps.gpuCap.isSettling());
  return waiting.queues.first(fitsNow) !== undefined;
}

function turnHere({ waiting, expected }: State, task: WaitingTask): ClaimTurn {
  return expected.includes(task) ? "first" : waiting.turnOf(task);
}

function firstInLine(state: State): readonly WaitingTask[] {
  const { fairShare, gpuCap } = state.deps;
  const overtakes = (a: WaitingTask, b: WaitingTask): number =>
    Number(a === state.favoured && keepsTurn(state, b));
  fairShare.recount();
  update(state);
  return state.waiting.queues
    .lists()
    .flatMap((list) => list.slice(0, lineDepth))
    .filter(gpuCap.admits)
    .toSorted(
      (a, b) => overtakes(b, a) - overtakes(a, b) || compareFairly(fairShare.compare, a, b),
    );
}

function keepsTurn({ deps, favoured, drainingFor }: State, rival: WaitingTask): boolean {
  if (favoured === undefined || favoured !== drainingFor) return false;
  if (favoured.needs.preemptible && !rival.needs.preemptible) return false;
  return rival.priority === favoured.priority && deps.fairShare.compare(rival, favoured) !== 0;
}

function update(state: State): void {
  const { queues, has } = state.waiting;
  const { gpuCap } = state.deps;
  gpuCap.update();
  if (!queues.hasSized()) {
    if (state.favoured !== undefined) favour(state, undefined);
    return;
  }
  const couldRun = (needs: Needs, task: WaitingTask): boolean =>
    needs.resources !== undefined && groupsFor(state, needs).length > 0 && gpuCap.admits(task);
  const isOurs = (task: WaitingTask): boolean =>
    gpuCap.admits(task) && turnHere(state, task) === "first";
  const first = queues.first(couldRun);
  const { favoured } = state;
  if (
    first &&
    favoured &&
    keepsTurn(state, first) &&
    has(favoured) &&
    couldRun(favoured.needs, favoured)
  )
    return favour(state, favoured);
  if (first === undefined || isOurs(first) || isOverdue(state, first)) {
    return favour(state, first);
  }
  favour(
    state,
    queues.first(couldRun, (task) => (isOurs(task) ? "first" : "later")),
  );
}

/** The groups that could run such a task with the node's own resources, if it were idle. */
function groupsFor({ deps: { workers }, waiting }: State, needs: Needs): readonly SlotGroup[] {
  return [...workers.groups()].filter(
    (group) =>
      group.driver === undefined &&
      fitOf(needs, workers.roomOf(group)) !== "never" &&
      waiting.matches(group, needs) &&
      (group.free.size > 0 || [...group.members].some(workers.acceptsTasks)),
  );
}

function isOverdue(state: State, { id, needs }: WaitingTask): boolean {
  const { ports, options, members } = state.deps;
  const now = ports.clock.monotonic();
  if (state.first?.id !== id) state.first = { id, since: now };
  const steps = Math.floor((now - state.first.since) / widenAfterMs);
  return steps > 0 && rankOf(ports.hash, id, options.nodeId, members.eligible(needs)) <= steps;
}

function favour(state: State, task: WaitingTask | undefined): void {
  const { workers } = state.deps;
  const needs = task?.needs;
  const groups = needs === undefined ? [] : groupsFor(state, needs);
  const isSlotHeld = needs !== undefined && needsLastSlot(workers, needs, groups);
  state.favoured = task;
  state.keptGroups = isSlotHeld ? groups : [];
  workers.ledger.hold({ ...(needs && holdFor(needs)), ...(isSlotHeld && { isSlotHeld }) });
}

/**
 * An attempt frees its slot together with its resources. So the last slot must be kept only if some
 * of what the task lacks is used outside of `groups`.
 */
function needsLastSlot(workers: Workers, needs: Needs, groups: readonly SlotGroup[]): boolean {
  if (groups.reduce((sum, { free }) => sum + free.size, 0) !== 1) return false;
  const room = workers.ledger.room();
  const usable = groups.flatMap(({ members }) => [...members]).filter(workers.acceptsTasks);
  return namesWith("later", needs, room).some((name) => {
    const inside = usable.reduce((sum, { reserved }) => sum + amountOf(reserved?.amounts, name), 0);
    return inside < amountOf(room.used, name);
  });
}
