import type { NodeId, TaskId } from "../ids.ts";
import { createSortedList, type SortedList } from "../sorted-list.ts";
import { needsKey, type Needs } from "./eligible.ts";

/** A claimable task, as lines sort it. */
export interface WaitingTask {
  readonly id: TaskId;
  readonly priority: number;
  /** Unix milliseconds. */
  readonly createdAt: number;
  readonly needs: Needs;
  /** The node that its origin named for the first claim. */
  readonly fast?: NodeId;
}

/**
 * Whose turn it is to take a task: this node's before all others, this node's as well by now, or
 * not yet.
 */
export type ClaimTurn = "first" | "due" | "later";

/**
 * The claimable tasks, one line for each distinct need, so that a pick looks at the head of each
 * line and never at the thousands behind it.
 */
export interface ReadyQueues {
  add(task: WaitingTask): void;
  /** Whether it was waiting. */
  remove(task: WaitingTask): boolean;
  /**
   * The task to take next, of the lines whose needs `accepts`: by priority, then those whose turn
   * is `first`, then by age (PROTOCOL section 6).
   */
  first(
    accepts: (needs: Needs) => boolean,
    turnOf?: (task: WaitingTask) => ClaimTurn,
  ): WaitingTask | undefined;
  size(): number;
  /** How many wait with these needs. */
  sizeOf(needs: Needs): number;
  clear(): void;
}

/** Higher priority first, then the older, then the lower id: a total order. */
export function comparePick(a: WaitingTask, b: WaitingTask): number {
  if (a.priority !== b.priority) return b.priority - a.priority;
  if (a.createdAt !== b.createdAt) return a.createdAt - b.createdAt;
  if (a.id === b.id) return 0;
  return a.id < b.id ? -1 : 1;
}

/**
 * How far into a line a node looks for tasks that are its own to take before it takes those of
 * others: what is old is not passed over for long.
 */
const lookMax = 64;

/** No tasks waiting. */
export function createReadyQueues(): ReadyQueues {
  const lines = new Map<
    string,
    { readonly needs: Needs; readonly list: SortedList<WaitingTask> }
  >();
  let size = 0;

  return {
    add(task) {
      const key = needsKey(task.needs);
      let line = lines.get(key);
      if (line === undefined) {
        line = { needs: task.needs, list: createSortedList(comparePick) };
        lines.set(key, line);
      }
      line.list.insert(task);
      size += 1;
    },
    remove(task) {
      const key = needsKey(task.needs);
      const line = lines.get(key);
      if (line === undefined || !line.list.remove(task)) return false;
      if (line.list.items.length === 0) lines.delete(key);
      size -= 1;
      return true;
    },
    first(accepts, turnOf = () => "first") {
      let best: Candidate | undefined;
      for (const { needs, list } of lines.values()) {
        const head = list.items[0];
        if (head === undefined || (best !== undefined && head.priority < best.task.priority)) {
          continue;
        }
        if (!accepts(needs)) continue;
        const found = bestOf(list.items, turnOf);
        if (found !== undefined && (best === undefined || isBetter(found, best))) best = found;
      }
      return best?.task;
    },
    size: () => size,
    sizeOf: (needs) => lines.get(needsKey(needs))?.list.items.length ?? 0,
    clear() {
      lines.clear();
      size = 0;
    },
  };
}

interface Candidate {
  readonly task: WaitingTask;
  readonly isFirst: boolean;
}

function isBetter(a: Candidate, b: Candidate): boolean {
  if (a.task.priority !== b.task.priority) return a.task.priority > b.task.priority;
  if (a.isFirst !== b.isFirst) return a.isFirst;
  return comparePick(a.task, b.task) < 0;
}

/** Within one line: the first task whose turn is `first`, unless a higher priority is due. */
function bestOf(
  tasks: readonly WaitingTask[],
  turnOf: (task: WaitingTask) => ClaimTurn,
): Candidate | undefined {
  let due: WaitingTask | undefined;
  for (let index = 0; index < lookMax; index += 1) {
    const task = tasks[index];
    if (task === undefined) break;
    if (due !== undefined && task.priority < due.priority) break;
    const turn = turnOf(task);
    if (turn === "first") return { task, isFirst: true };
    if (turn === "due") due ??= task;
  }
  return due === undefined ? undefined : { task: due, isFirst: false };
}
