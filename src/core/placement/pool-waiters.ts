import type { TaskId } from "../ids.ts";
import { limits } from "../limits.ts";
import { type Pool, shortageOf, useOf } from "../pool/pool.ts";
import type { Applicant } from "../pool/step.ts";
import { createSortedList, type SortedList } from "../sorted-list.ts";
import { type Needs, needsKey } from "../spec/needs.ts";
import { comparePick, type WaitingTask, compareFairly, type CompareShares } from "./ready-queue.ts";

export type Waiter = Applicant & WaitingTask;

/**
 * The tasks that wait for a permit of one pool, by what they need and then by lane. Finding the
 * next ones takes time in proportion to the pool's permits, however many tasks and lanes wait.
 */
export interface Waiters {
  /** Replaces an earlier entry for the task. */
  add(waiter: Waiter): void;
  remove(id: TaskId): void;
  size(): number;
  get(id: TaskId): Waiter | undefined;
  /** What its tasks need, once for each owner. */
  needs(): readonly Needs[];
  /** The tasks of one lane: a sorted list for each owner and needs. */
  lists(lane: string): readonly (readonly Waiter[])[];
  /** In the order of granting: those that may get a permit, and those that hold up their lane. */
  next(pool: Pool, accepts: (needs: Needs, owner: string) => boolean): readonly Waiter[];
  /** The first `count` tasks, in the order in which they will probably get a permit. */
  first(count: number): readonly Waiter[];
}

/** The tasks that have the same needs and owner. */
interface Queue {
  readonly needs: Needs;
  readonly owner: string;
  readonly lanes: Map<string, SortedList<Waiter>>;
  /** The first task of each lane. */
  readonly heads: SortedList<Waiter>;
}

export function createWaiters(shares: CompareShares = () => 0): Waiters {
  const byId = new Map<TaskId, Waiter>();
  const queues = new Map<string, Queue>();

  function change(waiter: Waiter, apply: (lane: SortedList<Waiter>) => void): void {
    const key = queueKey(waiter);
    const queue = queues.get(key) ?? newQueue(waiter);
    const lane = queue.lanes.get(waiter.lane) ?? createSortedList<Waiter>(comparePick);
    const [before] = lane.items;
    apply(lane);
    const [after] = lane.items;
    if (before !== after && before !== undefined) queue.heads.remove(before);
    if (before !== after && after !== undefined) queue.heads.insert(after);
    if (after === undefined) queue.lanes.delete(waiter.lane);
    else queue.lanes.set(waiter.lane, lane);
    if (queue.lanes.size === 0) queues.delete(key);
    else queues.set(key, queue);
  }

  function remove(id: TaskId): void {
    const waiter = byId.get(id);
    byId.delete(id);
    if (waiter !== undefined) change(waiter, (lane) => lane.remove(waiter));
  }

  return {
    add(waiter) {
      remove(waiter.id);
      byId.set(waiter.id, waiter);
      change(waiter, (lane) => lane.insert(waiter));
    },
    remove,
    size: () => byId.size,
    get: (id) => byId.get(id),
    needs: () => Array.from(queues.values(), ({ needs }) => needs),
    lists: (lane) => Array.from(queues.values(), ({ lanes }) => lanes.get(lane)?.items ?? []),
    next: (pool, accepts) =>
      [...queues.values()]
        .flatMap((queue) => (accepts(queue.needs, queue.owner) ? nextIn(queue, pool) : []))
        .toSorted((a, b) => compareFairly(shares, a, b)),
    first: (count) =>
      inTurns(
        [...queues.values()].flatMap((queue) => firstIn(queue, count)),
        shares,
      ).slice(0, count),
  };
}

function firstIn({ heads, lanes }: Queue, count: number): readonly Waiter[] {
  return heads.items
    .slice(0, count)
    .flatMap(({ lane }) => lanes.get(lane)?.items.slice(0, count) ?? []);
}

/** The order of the tasks if their owners take turns, or by age if no owner is ahead of another. */
function inTurns(waiters: readonly Waiter[], shares: CompareShares): readonly Waiter[] {
  const sorted = waiters.toSorted((a, b) => compareFairly(shares, a, b));
  if (sorted.every((waiter) => shares(waiter, sorted[0] ?? waiter) === 0)) return sorted;
  return [...Map.groupBy(sorted, ({ priority, owner }) => `${priority} ${owner}`).values()]
    .flatMap((own) => own.map((waiter, turn) => ({ waiter, turn })))
    .toSorted((a, b) => b.waiter.priority - a.waiter.priority || a.turn - b.turn)
    .map(({ waiter }) => waiter);
}

/** A task without a limit waits for `pool set`, and must not hide those behind it. */
function queueKey({ needs, rule, owner }: Waiter): string {
  return `${(rule.limit ?? rule.rate) === undefined ? "?" : ""}${needsKey(needs)}${owner}`;
}

function newQueue({ needs, owner }: Waiter): Queue {
  return { needs, owner, lanes: new Map(), heads: createSortedList<Waiter>(comparePick) };
}

/** Only lanes that have entries in the pool's record can be full, so few are passed over. */
function nextIn({ heads, lanes }: Queue, pool: Pool): readonly Waiter[] {
  const use = useOf(pool);
  const found: Waiter[] = [];
  let left = limits.poolLimitMax;
  for (const head of heads.items) {
    const { rule, lane } = head;
    const shortage = shortageOf(pool, use, rule, lane)?.kind;
    if (left <= 0 || shortage === "size" || shortage === "undefined") break;
    const most = Math.min(pool.limit ?? rule.limit ?? left, rule.rate?.count ?? left, left);
    const taken = shortage ? [head] : (lanes.get(lane)?.items.slice(0, most) ?? []);
    found.push(...taken);
    if (shortage === undefined) left -= taken.length;
  }
  return found;
}
