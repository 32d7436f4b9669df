// @see docs/protocol.md#fair-share

import type { TaskId } from "../ids.ts";
import { isPortResource } from "../resources/ports.ts";
import { amountOf, builtInResources } from "../resources/resources.ts";
import { firstPassing } from "../sorted-list.ts";
import type { TaskSpec } from "../spec/spec.ts";
import { addCount } from "../stats/histogram.ts";
import { permitRule } from "../task/permit-rule.ts";
import { needsGpus } from "./eligible.ts";
import {
  compareFairly,
  comparePick,
  type CompareShares,
  planId,
  type WaitingTask,
} from "./ready-queue.ts";

/** By owner. */
export interface Shares {
  /** Tasks, or within the shares of GPUs, thousandths of a GPU. */
  readonly running: ReadonlyMap<string, number>;
  /** Greater for a more recent claim. */
  readonly lastTurn: ReadonlyMap<string, number>;
  /** The same for the tasks with each bottleneck. */
  readonly within?: ReadonlyMap<string, Shares>;
}

/**
 * The pool, GPUs or named resource that a task needs besides a slot. Each has its own shares, or an
 * owner with a few other tasks would never get the only GPU.
 */
export function bottleneckOf(spec: TaskSpec): string | undefined {
  const [rule, { resources }] = [permitRule(spec), spec];
  if (rule !== undefined) return `pool ${rule.pool}`;
  if (resources === undefined) return undefined;
  if (needsGpus(spec)) return gpuBottleneckOf(spec);
  return Object.keys(resources)
    .filter((name) => !builtInResources.includes(name) && !isPortResource(name))
    .toSorted()
    .find((name) => amountOf(resources, name) > 0);
}

/** Using idle GPUs costs an owner nothing in the competition of ordinary tasks. */
export function gpuBottleneckOf({ preemptible }: TaskSpec): string {
  return preemptible ? "idle gpus" : "gpus";
}

/** An ordinary task goes first, or it would preempt the other at once. */
export function comparePreemptible(a: WaitingTask, b: WaitingTask): number {
  return Number(a.needs.preemptible === true) - Number(b.needs.preemptible === true);
}

function sharesFor({ within }: Shares, { bottleneck }: WaitingTask): Shares | undefined {
  return bottleneck === undefined ? undefined : within?.get(bottleneck);
}

/** Such a task must not wait behind its owner's backlog while a permit or a GPU is kept for it. */
function holdsUpOthers(shares: Shares, task: WaitingTask): boolean {
  const users = sharesFor(shares, task)?.lastTurn;
  return users !== undefined && users.size > Number(users.has(task.owner));
}

/**
 * The owner with fewer running tasks goes first. Equal owners take turns: on a single slot, none
 * has a running task when it is free, and age would give it to the same one every time.
 */
export function compareShares(shares: Shares, a: WaitingTask, b: WaitingTask): number {
  if (a.owner === b.owner)
    return Number(holdsUpOthers(shares, b)) - Number(holdsUpOthers(shares, a));
  const { running, lastTurn } = (a.bottleneck === b.bottleneck && sharesFor(shares, a)) || shares;
  const more = (running.get(a.owner) ?? 0) - (running.get(b.owner) ?? 0);
  return more || (lastTurn.get(a.owner) ?? 0) - (lastTurn.get(b.owner) ?? 0);
}

export interface LineOrder {
  readonly shares: CompareShares;
  /** The tasks that keep their turn: see `Keeping.hasTurn`. */
  readonly turns: ReadonlySet<TaskId>;
  /** The gangs of which a member has been claimed. Its place idles until the others follow. */
  readonly begun?: ReadonlySet<TaskId>;
  /** The tasks and gangs for which attempts have just been stopped. */
  readonly owed?: ReadonlySet<TaskId>;
}

/** The order in which a plan goes through the waiting tasks. */
export function compareInLine(line: LineOrder, a: WaitingTask, b: WaitingTask): number {
  const ofA = precedenceOf(line, a);
  const ofB = precedenceOf(line, b);
  if (ofA === precedence.none && ofB === precedence.none) return compareFairly(line.shares, a, b);
  // A gang of a higher priority would need the claimed place, and so both would wait.
  const byClaim = Number(ofB === precedence.begun) - Number(ofA === precedence.begun);
  return (
    byClaim || b.priority - a.priority || comparePreemptible(a, b) || ofB - ofA || comparePick(a, b)
  );
}

const precedence = { none: 0, turn: 1, owed: 2, begun: 3 };

function precedenceOf({ turns, owed, begun }: LineOrder, task: WaitingTask): number {
  const id = planId(task);
  if (begun?.has(id)) return precedence.begun;
  if (owed?.has(id)) return precedence.owed;
  return turns.has(id) ? precedence.turn : precedence.none;
}

export interface QueuePlace {
  /** 1 if the task is next. */
  readonly place: number;
  /** Most tasks first. */
  readonly ahead: readonly { readonly owner: string; readonly tasks: number }[];
}

/**
 * Estimates the task's place among these sorted queues. With `shares`, it assumes that owners take
 * turns, which they do if their tasks take equally long.
 */
export function placeAmong(
  queues: readonly (readonly WaitingTask[])[],
  task: WaitingTask,
  shares: Shares | undefined,
): QueuePlace {
  const ahead = new Map<string, number>();
  const rivals = new Map<string, { readonly head: WaitingTask; readonly count: number }>();
  let turns = 0;
  for (const queue of queues) {
    const countUntil = (isPast: (other: WaitingTask) => boolean) =>
      firstPassing(0, queue.length, (index) => isPast(queue[index] ?? task));
    const [head = task] = queue;
    const urgent = countUntil(({ priority }) => priority <= task.priority);
    const equal = countUntil(({ priority }) => priority < task.priority) - urgent;
    if (comparePreemptible(head, task) !== 0) {
      addCount(ahead, head.owner, task.needs.preemptible ? urgent + equal : urgent);
      continue;
    }
    const older = countUntil((other) => comparePick(other, task) >= 0);
    const isRival = shares !== undefined && head.owner !== task.owner;
    addCount(ahead, head.owner, isRival ? urgent : older);
    if (isRival)
      rivals.set(head.owner, { head, count: equal + (rivals.get(head.owner)?.count ?? 0) });
    else turns += older - urgent;
  }
  for (const [owner, { head, count }] of rivals) {
    const order = (shares && compareShares(shares, head, task)) || comparePick(head, task);
    addCount(ahead, owner, Math.min(count, turns + Number(order < 0)));
  }
  const owners = [...ahead].flatMap(([owner, tasks]) => (tasks > 0 ? { owner, tasks } : []));
  const place = owners.reduce((sum, { tasks }) => sum + tasks, 1);
  return { place, ahead: owners.toSorted((a, b) => b.tasks - a.tasks) };
}
