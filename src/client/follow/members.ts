import { setTimeout as sleep } from "node:timers/promises";

import { BlanketError } from "../../core/errors.ts";
import type { StepView } from "../../core/group/view.ts";
import { limits } from "../../core/limits.ts";
import type { PackItem } from "../../core/pack/item-view.ts";
import type { Briefly } from "../../core/task/brief.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { LogOptions, OutputItem } from "../log.ts";
import type { TaskQuery } from "../task-query.ts";
import { patiently } from "./requests.ts";
import { cursorAfter, pagesOf } from "./task-pages.ts";
import { pollTask, type WaitSource } from "./wait.ts";

export interface MemberSource<T extends Briefly = TaskView> extends WaitSource {
  tasks(query: TaskQuery): Promise<readonly T[]>;
  briefTasks?(query: TaskQuery): Promise<readonly Briefly[]>;
  countTasks(query: TaskQuery): Promise<number>;
  steps(id: string): Promise<readonly StepView[]>;
  items(id: string, options?: { readonly logs?: boolean }): Promise<readonly PackItem[]>;
}

export interface OutputSource extends MemberSource {
  readOutput(id: string, options: LogOptions & { follow: boolean }): AsyncIterable<OutputItem>;
}

export interface Walk<T extends Briefly = TaskView> {
  readonly filter?: TaskQuery;
  /** If set, waits for members that have yet to be launched, until the group ends or it aborts. */
  readonly following?: AbortSignal | undefined;
  readonly pageSize?: number;
  /** A gang is a leaf. */
  readonly keepsGangs?: boolean;
  /** Gets every member, also one that is a group, with the id of the group that lists it. */
  readonly onMember?: (id: string, member: Leaf<T>) => void;
}

/** A member that is not a group, and its place: step names and indexes, outermost first. */
export interface Leaf<T extends Briefly = TaskView> {
  readonly task: T;
  readonly path: readonly string[];
  /** The `columns` of its group. */
  readonly columns?: readonly string[] | undefined;
  /** It is followed together with the other ranks of its gang. */
  readonly isRank?: true;
  /** Set for an item of a pack. */
  readonly item?: PackItem;
  /** An item's log, if it needs no request of its own. Rejects if a pack's items are unknown. */
  readonly output?: () => Promise<readonly Piece[]>;
}

export type Piece = Exclude<OutputItem, { kind: "end" }>;

export const pollMs = 200;

/** For a walk that only reads the results of the members. */
export function briefSource(source: MemberSource): MemberSource<Briefly> {
  return { ...source, tasks: (query) => source.briefTasks?.(query) ?? source.tasks(query) };
}

/** Like {@link membersOf}, but each member that is a group is replaced by its own members. */
export async function* leavesOf<T extends Briefly>(
  source: MemberSource<T>,
  group: TaskView,
  walk: Walk<T> = {},
  above: readonly string[] = [],
): AsyncGenerator<Leaf<T | TaskView>> {
  if (walk.keepsGangs && group.group?.gang) return yield { task: group, path: above };
  for await (const task of membersOf(source, group, walk)) {
    const path = [...above, ...placeOf(task)];
    walk.onMember?.(group.id, { task, path });
    if (task.group)
      yield* leavesOf(source, task, { ...walk, filter: { ...walk.filter, step: undefined } }, path);
    else yield { task, path, columns: group.group?.columns };
  }
}

/** For a task that the node has just shown, so that an outage is tolerated from the start. */
export function untilEnded(source: WaitSource, id: string, signal: AbortSignal): Promise<TaskView> {
  return pollTask(source, id, { signal, seenAt: Date.now() });
}

export function placeOf({ step, index }: Briefly): readonly string[] {
  return [step ?? [], index ?? []].flat().map(String);
}

/** Yields a group's current members in the order of its steps and items, a few pages at a time. */
export async function* membersOf<T extends Briefly>(
  source: MemberSource<T>,
  group: TaskView,
  walk: Walk<T> = {},
): AsyncGenerator<T> {
  const { following, pageSize = limits.listPage } = walk;
  const ask = <A>(request: () => Promise<A>) => patiently(request, following);
  const query = { ...walk.filter, parent: group.id, retried: false };
  const list = { source, pageSize, following, ask, isRetried: group.attempt > 0 };
  if (group.group?.kind !== "workflow") {
    const hasEnded = async () => isFinal((await ask(() => source.task(group.id))).state);
    return yield* inIndexOrder({ ...list, query, hasEnded });
  }

  let steps: readonly StepView[] = await ask(() => source.steps(group.id));
  if (following === undefined) {
    const page = await ask(() => source.tasks({ ...query, limit: pageSize }));
    if (page.length < pageSize) return yield* inPlanOrder(page, steps);
  }
  for (const [number, { name }] of steps.entries()) {
    if (name !== (query.step ?? name)) continue;
    const isOver = () => isFinal(steps[number]?.state ?? "SKIPPED");
    async function hasEnded(): Promise<boolean> {
      if (!isOver()) steps = await ask(() => source.steps(group.id));
      return isOver();
    }
    if (following !== undefined) {
      while (!(await hasEnded()) && !isLaunched(steps[number])) {
        await sleep(pollMs, undefined, { signal: following });
      }
    }
    if (!isLaunched(steps[number])) continue;
    yield* inIndexOrder({ ...list, query: { ...query, step: name }, hasEnded });
  }
}

/** A step that has not been launched since a retry may still have members from before it. */
function isLaunched(step: StepView | undefined): boolean {
  return step !== undefined && (step.task !== null || step.counts !== null);
}

function inPlanOrder<T extends Briefly>(members: readonly T[], steps: readonly StepView[]) {
  const numbers = new Map(steps.map(({ name }, number) => [name, number]));
  const numberOf = ({ step }: T) => numbers.get(step ?? "") ?? 0;
  return members
    .filter((member) => isLaunched(steps[numberOf(member)]))
    .toSorted((a, b) => numberOf(a) - numberOf(b) || indexOf(a) - indexOf(b));
}

function indexOf({ index }: Briefly): number {
  return index ?? 0;
}

/** The members of one array or one step. */
interface List<T extends Briefly> {
  readonly source: MemberSource<T>;
  readonly query: TaskQuery;
  readonly pageSize: number;
  readonly following: AbortSignal | undefined;
  /** A retry may have moved members without replacing any. */
  readonly isRetried: boolean;
  ask<A>(request: () => Promise<A>): Promise<A>;
  /** Whether no further member will be launched. */
  hasEnded(): Promise<boolean>;
}

/** Each run takes a request and a page of memory, and a sheet that was reversed has one a row. */
const runsMax = 20;

/**
 * A node lists members in launch order, in which indexes ascend until a retry of the group starts
 * over. This merges the ascending runs.
 */
async function* inIndexOrder<T extends Briefly>(list: List<T>): AsyncGenerator<T> {
  const all = await runStarts(list);
  const isShuffled = all.length > runsMax;
  const starts = isShuffled ? [undefined, all.at(-1)] : all;
  const runs = starts.map((cursor, number) => {
    const next = starts[number + 1];
    if (isShuffled && number === 0) return sortedRun(list, next);
    return next === undefined && list.following ? liveRun(list, cursor) : run(list, cursor, next);
  });
  if (runs.length === 1) return yield* runs[0] ?? [];
  const heads: (T | undefined)[] = await Promise.all(
    runs.map(async (one) => (await one.next()).value),
  );
  for (;;) {
    const least = Math.min(...heads.map((head) => (head ? indexOf(head) : Infinity)));
    const due = heads.flatMap((head, number) => (head && indexOf(head) === least ? number : []));
    // Two runs have the same index if a member was replaced after its page was read.
    const newest = heads[due.at(-1) ?? -1];
    if (newest === undefined) return;
    yield newest;
    for (const number of due) heads[number] = (await runs[number]?.next())?.value;
  }
}

type Cursor = string | undefined;
type Run<T> = AsyncGenerator<T, undefined>;

/** The cursor before each run. Reads the whole list only if the group has been retried. */
async function runStarts(list: List<Briefly>): Promise<readonly Cursor[]> {
  const { parent, step } = list.query;
  const starts: Cursor[] = [undefined];
  const replaced = await list.ask(() => list.source.countTasks({ parent, step, retried: true }));
  if (replaced === 0 && !list.isRetried) return starts;
  let last: Briefly | undefined;
  for await (const member of run(list, undefined, undefined)) {
    if (last !== undefined && indexOf(member) <= indexOf(last)) starts.push(cursorAfter(last));
    last = member;
  }
  return starts;
}

/** The members after the cursor `from`, up to the one at the cursor `to`. */
async function* run<T extends Briefly>(
  { source, query, pageSize, ask }: List<T>,
  from: Cursor,
  to: Cursor,
): Run<T> {
  const pages = pagesOf(
    (page) => ask(() => source.tasks({ ...query, ...page, cursor: page.cursor ?? from })),
    false,
    Infinity,
    pageSize,
  );
  // Members of one group have distinct creation times, with which a cursor starts.
  const endMs = to === undefined ? Infinity : Number.parseInt(to, 10);
  for await (const page of pages) {
    for (const member of page) {
      if (Date.parse(member.createdAt) > endMs) return;
      yield member;
    }
  }
}

/** The members up to the one at the cursor `to`, sorted in memory. */
async function* sortedRun<T extends Briefly>(list: List<T>, to: Cursor): Run<T> {
  const members: T[] = [];
  for await (const member of run(list, undefined, to)) members.push(member);
  yield* members.toSorted((a, b) => indexOf(a) - indexOf(b));
}

/** The members after the cursor `from`, including those that are launched later. */
async function* liveRun<T extends Briefly>(list: List<T>, from: Cursor): Run<T> {
  let cursor = from;
  let last: T | undefined;
  let stride = 1;
  let doubted: string | undefined;
  for (;;) {
    // Asked first, so that the listing has every member if the answer is yes.
    const isComplete = await list.hasEnded();
    for await (const member of run(list, cursor, undefined)) {
      const step =
        last === undefined ? stride : (indexOf(member) - indexOf(last)) / (last.pack?.size ?? 1);
      // Records may reach this node out of order, so look again before passing a gap.
      if (step !== stride && !isComplete && doubted !== member.id && member.retryOf === null) {
        doubted = member.id;
        break;
      }
      [cursor, last, stride] = [cursorAfter(member), member, step];
      yield member;
    }
    if (isComplete) return;
    await sleep(pollMs, undefined, { signal: list.following });
  }
}

/** Whether the error concerns one member's files, so that the others may still be read. */
export function isAboutMember(error: unknown): error is BlanketError {
  const codes = ["NODE_AWAY", "FILES_GONE", "FILE_UNKNOWN", "TASK_UNKNOWN", "PEER_UNREACHABLE"];
  return error instanceof BlanketError && codes.includes(error.code);
}
