// The first failures of a group, as `show`, `--wait` and messages list them.

import { compareData } from "../compare.ts";
import { countCodes, decodeCodes, failureCodes } from "../spec/pack.ts";
import { hasFailed, type TaskState } from "../task/state.ts";
import type { TaskView } from "../task/task-view.ts";
import { itemLabel } from "./item-label.ts";
import type { StepView } from "./view.ts";

const failuresListedMax = 5;

/** The states of a launched member that its group counts as failed. */
const failedStates: readonly TaskState[] = ["ERROR", "TIMEDOUT", "LOST", "EXPIRED", "SKIPPED"];

export interface MemberQuery {
  readonly parent: string;
  /** Undefined in a plain array. */
  readonly step: string | undefined;
  readonly states: readonly TaskState[];
  readonly limit: number;
}

export interface FailureSource {
  steps(id: string): Promise<readonly StepView[]>;
  /** Those that no retry has replaced, oldest first. */
  members(query: MemberQuery): Promise<readonly TaskView[]>;
  /** The items of a pack as tasks. Without them, the pack stands for its items. */
  items(pack: TaskView): Promise<readonly TaskView[] | undefined>;
}

interface Place {
  /** Step names and indexes, outermost first. */
  readonly path: readonly string[];
  /** The label of the innermost item on that path. */
  readonly item: string | null;
  /** It is in a step with `allow_failure`. */
  readonly isAllowed: boolean;
  /** It is an item of the pack whose id its task has. */
  readonly isItem?: true;
}

export interface Failure extends Place, Pick<StepView, "state" | "reason"> {
  /** Absent if the step has none, as when its file of items is invalid or a person rejects it. */
  readonly task?: TaskView;
}

interface Walk {
  readonly source: FailureSource;
  readonly listsAllowed: boolean;
  /** A timeout cancels the running steps, and a cancelled member fails its group. */
  readonly listsCancelled: boolean;
  readonly first: Failure[];
  more: number;
}

type Part = Pick<StepView, "name" | "state" | "reason" | "task" | "counts" | "allowFailure">;

/** `more` counts the other failures. A nested run counts as one if none of its own are listed. */
export async function firstFailures(
  source: FailureSource,
  group: TaskView,
  listsAllowed: boolean,
): Promise<{ readonly first: readonly Failure[]; readonly more: number }> {
  const listsCancelled = hasFailed(group.state);
  const walk: Walk = { source, listsAllowed, listsCancelled, first: [], more: 0 };
  await visit(walk, group, { path: [], item: null, isAllowed: false });
  return { first: walk.first, more: walk.more };
}

async function visit(walk: Walk, task: TaskView, place: Place): Promise<void> {
  const { id, state, reason, group } = task;
  const before = walk.first.length;
  const whole = { name: "", state, reason, task: null, counts: group, allowFailure: false };
  const steps = group?.kind === "workflow" ? await walk.source.steps(id) : [];
  const parts = group?.kind === "array" ? [whole] : steps.toSorted(causesFirst);
  for (const part of parts) await visitPart(walk, task, part, place);
  if (walk.first.length === before && place.path.length > 0)
    walk.first.push({ ...place, state, reason, task });
}

function causesFirst(a: StepView, b: StepView): number {
  const order = compareData(a.launchedAt ?? "", b.launchedAt ?? "");
  return Number(a.allowFailure) - Number(b.allowFailure) || order;
}

async function visitPart(walk: Walk, group: TaskView, part: Part, above: Place): Promise<void> {
  const { name, state, reason } = part;
  const { count, states, isAllowed } = badEnds(walk, part);
  const limit = failuresListedMax - walk.first.length;
  if (count === 0 || limit === 0) return void (walk.more += count);
  const path = name === "" ? above.path : [...above.path, name];
  const place = { ...above, path, isAllowed: above.isAllowed || isAllowed };
  const query = { parent: group.id, step: name || undefined, states, limit };
  const members = (part.task ?? part.counts) ? await badMembers(walk, query, count) : [];
  let left = count;
  for (const { member, isItem } of members) {
    if (walk.first.length === failuresListedMax) break;
    left -= member.pack ? countCodes(decodeCodes(member.pack.items), ...failureCodes) : 1;
    await visit(walk, member, { ...placeOf(member, group, place), ...(isItem && { isItem }) });
  }
  if (members.length === 0 && name !== "") walk.first.push({ ...place, state, reason });
  else walk.more += Math.max(0, left);
}

/** A pack in one of these states can also have items that failed. */
const mixedStates: readonly TaskState[] = ["RUNNING", "STOPPED"];
const mixedPacksMax = 64;

/** The first of the `count` members or items that match, by index. */
async function badMembers({ source }: Walk, query: MemberQuery, count: number) {
  // An item is skipped because of the failures of others.
  const isBad = ({ state }: TaskView) => state !== "SKIPPED" && query.states.includes(state);
  async function partsOf(member: TaskView) {
    const items = (member.pack && (await source.items(member)))?.filter(isBad) ?? [];
    if (items.length > 0) return items.map((item) => ({ member: item, isItem: true }));
    return query.states.includes(member.state) ? [{ member, isItem: false }] : [];
  }
  const found = (await Promise.all((await source.members(query)).map(partsOf))).flat();
  if (query.states === failedStates && found.length < Math.min(count, query.limit)) {
    const others = await source.members({ ...query, states: mixedStates, limit: mixedPacksMax });
    found.push(...(await Promise.all(others.filter(({ pack }) => pack).map(partsOf))).flat());
  }
  return found.toSorted((a, b) => (a.member.index ?? 0) - (b.member.index ?? 0));
}

function placeOf(member: TaskView, { group }: TaskView, step: Place): Place {
  const path = member.index === null ? step.path : [...step.path, String(member.index)];
  return { ...step, path, item: itemLabel(member, group?.columns) ?? step.item };
}

/** The members to list. Those that were cancelled beside a failure, as in a gang, are no cause. */
function badEnds(walk: Walk, { state, task, counts, allowFailure }: Part) {
  const isFailed = task === null ? hasFailed(state) : failedStates.includes(state);
  const failed = counts?.failed ?? Number(isFailed);
  if (failed > 0 && (walk.listsAllowed || !allowFailure))
    return { count: failed, states: failedStates, isAllowed: allowFailure };
  const cancelled = walk.listsCancelled ? (counts?.cancelled ?? Number(state === "STOPPED")) : 0;
  return { count: cancelled, states: ["STOPPED"] as const, isAllowed: false };
}
