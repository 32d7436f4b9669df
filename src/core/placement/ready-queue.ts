import type { NodeId, TaskId } from "../ids.ts";
import { needsKey, type Needs } from "../spec/needs.ts";
import { createSplitList, type SplitList } from "./split-list.ts";

/** The fields of a claimable task that the ready queues use. */
export interface WaitingTask {
  readonly id: TaskId;
  readonly priority: number;
  /** Unix milliseconds. */
  readonly createdAt: number;
  readonly needs: Needs;
  readonly owner: string;
  /** See `bottleneckOf`. */
  readonly bottleneck?: string | undefined;
  /** The node that the origin chose for the first claim. */
  readonly fast?: NodeId;
  /** The gang of which it is a member. */
  readonly gang?: TaskId | undefined;
  readonly gangSize?: number;
  /** Set if it is short enough for kept room. Such a task must not queue behind longer ones. */
  readonly timeoutClass?: number;
}

/**
 * This node's turn to claim a task: `first` if it is the preferred node, `due` if the preferred
 * nodes have had their chance, and `later` if it must still wait.
 */
export type ClaimTurn = "first" | "due" | "later";

export interface Queue {
  readonly needs: Needs;
  /** Its first few hundred tasks. */
  readonly front: readonly WaitingTask[];
  size(): number;
}

export interface QueueSummary {
  readonly front: WaitingTask;
  readonly size: number;
}

/**
 * The claimable tasks, in one queue per owner and distinct `Needs`. A pick inspects only the front
 * of each queue, however many tasks are waiting.
 */
export interface ReadyQueues {
  add(task: WaitingTask): void;
  /** Returns whether the task was queued. */
  remove(task: WaitingTask): boolean;
  /**
   * Returns the next task to claim from the queues that `accepts` allows. Orders by priority and
   * fair share, then prefers tasks whose turn is `first`, then orders by age (docs/protocol.md).
   */
  first(
    accepts: (needs: Needs, front: WaitingTask, queue: Queue) => boolean,
    turnOf?: (task: WaitingTask) => ClaimTurn,
    /** From 0 to 1: scans deeper, and takes a `due` task at this place, but only among many. */
    scatter?: number,
  ): WaitingTask | undefined;
  size(): number;
  /** Whether any waiting task may have room kept for it. */
  hasSized(): boolean;
  queueOf(task: WaitingTask): Queue | undefined;
  all(): Iterable<Queue>;
  /** Each queue, in the order of `comparePick`. A long one comes as two lists. */
  lists(): readonly (readonly WaitingTask[])[];
  /** One for each distinct `Needs`. */
  summaries(): readonly QueueSummary[];
  clear(): void;
}

/** The id under which a task is planned. The members of a gang are planned as one. */
export function planId({ id, gang }: Pick<WaitingTask, "id" | "gang">): TaskId {
  return gang ?? id;
}

/** Leaves the first member of each gang, which stands for all of them. */
export function onePerGang(tasks: readonly WaitingTask[]): readonly WaitingTask[] {
  if (tasks[0]?.gang === undefined) return tasks;
  return tasks.filter(({ gang }, index) => gang !== tasks[index - 1]?.gang);
}

/** Whether smaller tasks could starve it, unless room is kept for it. */
export function isSized({ needs, gang }: Pick<WaitingTask, "needs" | "gang">): boolean {
  return needs.resources !== undefined || gang !== undefined;
}

type Ranked = Pick<WaitingTask, "id" | "priority" | "createdAt" | "gang">;

/** A total order: higher priority first, then older, then lower id. A gang stays together. */
export function comparePick(a: Ranked, b: Ranked): number {
  if (a.priority !== b.priority) return b.priority - a.priority;
  if (a.createdAt !== b.createdAt) return a.createdAt - b.createdAt;
  if (a.id === b.id) return 0;
  if (a.gang === b.gang) return a.id < b.id ? -1 : 1;
  return planId(a) < planId(b) ? -1 : 1;
}

/** Negative if it is the turn of `a`'s owner before that of `b`'s, and 0 if age decides. */
export type CompareShares = (a: WaitingTask, b: WaitingTask) => number;

/** Like `comparePick`, with fair share between priority and age. */
export function compareFairly(shares: CompareShares, a: WaitingTask, b: WaitingTask): number {
  return b.priority - a.priority || shares(a, b) || comparePick(a, b);
}

/**
 * How deep a node scans a queue for tasks that prefer it before it takes one that prefers another
 * node. The bound keeps old tasks from starving.
 */
export const scanDepthMax = 64;
/** Well beyond the claims that other nodes have made, but not yet announced. */
const scatterDepthMax = 256;
const scatterDueMin = 128;

const queueKey = ({ needs, owner, timeoutClass, gangSize }: WaitingTask): string =>
  `${timeoutClass ?? ""} ${gangSize ?? ""}${needsKey(needs)}${owner}`;

export function createReadyQueues(shares: CompareShares = () => 0): ReadyQueues {
  const queues = new Map<string, Queue & SplitList<WaitingTask>>();
  let size = 0;
  let sized = 0;
  const lists = () => [...queues.values()].flatMap(partsOf);

  return {
    add(task) {
      const key = queueKey(task);
      let queue = queues.get(key);
      if (queue === undefined) {
        queue = {
          needs: task.needs,
          ...createSplitList<WaitingTask>(comparePick, scatterDepthMax),
        };
        queues.set(key, queue);
      }
      queue.insert(task);
      size += 1;
      if (isSized(task)) sized += 1;
    },
    remove(task) {
      const key = queueKey(task);
      const queue = queues.get(key);
      if (queue === undefined || !queue.remove(task)) return false;
      if (queue.size() === 0) queues.delete(key);
      size -= 1;
      if (isSized(task)) sized -= 1;
      return true;
    },
    first(accepts, turnOf = () => "first", scatter) {
      let best: Candidate | undefined;
      for (const queue of queues.values()) {
        const head = queue.front[0];
        if (head === undefined || !isBetter(shares, { task: head, isFirst: true }, best)) continue;
        if (!accepts(queue.needs, head, queue)) continue;
        const found = bestOf(queue.front, turnOf, scatter);
        if (found !== undefined && isBetter(shares, found, best)) best = found;
      }
      return best?.isContested === true ? undefined : best?.task;
    },
    size: () => size,
    hasSized: () => sized > 0,
    queueOf: (task) => queues.get(queueKey(task)),
    all: () => queues.values(),
    lists,
    summaries: () => summarize(lists(), shares),
    clear() {
      queues.clear();
      size = 0;
      sized = 0;
    },
  };
}

function partsOf({ front, rest }: SplitList<WaitingTask>): (readonly WaitingTask[])[] {
  return rest.length > 0 ? [rest, front] : [front];
}

function summarize(lists: ReturnType<ReadyQueues["lists"]>, shares: CompareShares): QueueSummary[] {
  const byNeeds = new Map<string, QueueSummary>();
  for (const { 0: head, length } of lists) {
    if (head === undefined) continue;
    const key = needsKey(head.needs);
    const { front = head, size = 0 } = byNeeds.get(key) ?? {};
    const isAhead = compareFairly(shares, head, front) < 0;
    byNeeds.set(key, { front: isAhead ? head : front, size: size + length });
  }
  return [...byNeeds.values()];
}

interface Candidate {
  readonly task: WaitingTask;
  readonly isFirst: boolean;
  /** Not worth claiming ahead, but it still keeps tasks of lower priority from being chosen. */
  readonly isContested?: boolean;
}

function isBetter(shares: CompareShares, a: Candidate, b: Candidate | undefined): boolean {
  if (b === undefined) return true;
  const order = b.task.priority - a.task.priority || shares(a.task, b.task);
  if (order !== 0) return order < 0;
  if (a.isFirst !== b.isFirst) return a.isFirst;
  return comparePick(a.task, b.task) < 0;
}

/** The first task in one queue whose turn is `first`, unless one of higher priority is due. */
function bestOf(
  tasks: readonly WaitingTask[],
  turnOf: (task: WaitingTask) => ClaimTurn,
  scatter: number | undefined,
): Candidate | undefined {
  const due: WaitingTask[] = [];
  const depth = Math.min(tasks.length, scatter === undefined ? scanDepthMax : scatterDepthMax);
  for (let index = 0; index < depth; index += 1) {
    const task = tasks[index];
    if (task === undefined || task.priority < (due[0]?.priority ?? -Infinity)) break;
    const turn = turnOf(task);
    if (turn === "first") return { task, isFirst: true };
    if (turn === "due") due.push(task);
  }
  const task = due[Math.floor((scatter ?? 0) * due.length)];
  const isContested = scatter !== undefined && due.length < scatterDueMin;
  return task && { task, isFirst: false, isContested };
}
