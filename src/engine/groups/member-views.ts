import { BlanketError } from "../../core/errors.ts";
import { isUnfinished } from "../../core/group/advance.ts";
import { indexesOf } from "../../core/group/inline-items.ts";
import type { Items } from "../../core/group/items.ts";
import { type Place, placeIn, stepVariables } from "../../core/group/member-records.ts";
import type { Plan } from "../../core/group/plan.ts";
import type { ItemView, MembersQuery, MembersView, MemberView } from "../../core/group/view.ts";
import { limits } from "../../core/limits.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { itemsLabel } from "../../core/spec/batch.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import { decodeCodes, itemCodes } from "../../core/spec/pack.ts";
import { stepCodes } from "../../core/spec/progress.ts";
import { maskDerived } from "../../core/task-type/mask.ts";
import type { GroupCounts } from "../../core/task/group-view.ts";
import { itemStates } from "../../core/task/item-states.ts";
import { isFinal, type TaskState } from "../../core/task/state.ts";
import type { MemberStates } from "../query/member-states.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { Row } from "../replica/rows/row.ts";
import { forEachStanding, type StepOf, countingRows, roundOf } from "./member-rows.ts";
import type { Plans, PlansDeps } from "./plans.ts";
import { readItems } from "./read-items.ts";

interface MemberViewsDeps extends PlansDeps {
  readonly plans: Plans;
  readonly memberStates: MemberStates;
  readonly presenter: TaskPresenter;
}

type Counts = Record<keyof GroupCounts, number>;

const none = { succeeded: 0, failed: 0, cancelled: 0, skipped: 0, running: 0, waiting: 0 };

/**
 * Makes one pass over the index, and reads no records. It reads the items only if asked to.
 * @throws QUERY_INVALID, NODE_AWAY, FILES_GONE
 */
export async function memberViews(
  deps: MemberViewsDeps,
  group: TaskRecord,
  { step, offset = 0, limit = limits.memberStatesMax, items: hasItems }: MembersQuery,
): Promise<MembersView> {
  if (!isGroup(group.decided.spec) && step === undefined)
    return { total: 0, members: [], parts: [] };
  const plan = isGroup(group.decided.spec) ? await deps.plans.of(group.decided.spec) : [];
  const of = arrayOf(plan, group, step);
  const { total, isGoing } = extentOf(deps, of);
  const items = hasItems && total > 0 ? await readItems(deps, of, plan) : undefined;
  const indexAt = indexesOf(plan, of.step);
  const [unlaunched, rest] = isGoing
    ? (["WAITING", "waiting"] as const)
    : (["SKIPPED", "skipped"] as const);

  const page = new Map<number, MemberView>();
  for (let position = offset; position < Math.min(total, offset + limit); position += 1) {
    const index = indexAt(position);
    page.set(index, { index, state: unlaunched, task: null });
  }
  const partSize = limit * Math.ceil(total / limit / limits.arrayPartsMax);
  const parts: Counts[] = [];
  const firstIndexes: number[] = [];
  for (let position = 0; position < total; position += partSize) {
    const size = Math.min(partSize, total - position);
    parts.push({ total: size, ...none, [rest]: size });
    firstIndexes.push(indexAt(position));
  }

  let place = 0;
  function count(row: Row, index: number, state = stateOf(deps, row)): void {
    if (page.has(index)) page.set(index, { index, state, task: row.id });
    // Members come almost in order, so the part is near that of the previous one.
    while (index < (firstIndexes[place] ?? -Infinity)) place -= 1;
    while (index >= (firstIndexes[place + 1] ?? Infinity)) place += 1;
    const part = parts[place];
    if (part === undefined) return;
    part[rest] -= 1;
    part[of.step.pack && state === "SKIPPED" ? "skipped" : countedAs(state)] += 1;
  }
  if (of.step.pack === undefined) forEachStanding(deps.replica, of, count);
  else forEachItem(deps, of, (row, position, state) => count(row, indexAt(position), state));
  const members = [...page.values()];
  return { total, members: items ? withItems(of, items, members, offset) : members, parts };
}

/** A page of batches ends early, so that it has about as many items as the largest batch. */
function withItems(of: StepOf, items: Items, page: readonly MemberView[], offset: number) {
  const members: MemberView[] = [];
  let listed = 0;
  for (const [at, member] of page.entries()) {
    if (listed >= limits.batchItemsMax) break;
    const place = offset + at < items.count ? placeIn(items, offset + at) : undefined;
    members.push({ ...member, ...(place && shownItems(of, place)) });
    listed += place?.item.batch?.length ?? 1;
  }
  return members;
}

function shownItems(of: StepOf, place: Place): Pick<MemberView, "item" | "variables" | "batch"> {
  const batch = place.item.batch?.map((item) => shownItem(of, { ...place, item }));
  if (batch === undefined) return shownItem(of, place);
  return { item: itemsLabel(batch[0]?.item ?? "", batch.length), variables: {}, batch };
}

function shownItem({ group, step }: StepOf, place: Place): ItemView {
  const all = stepVariables(group.decided.spec, step, {}, place);
  const shown = maskDerived(all, step.name !== "").variables;
  const columns = Object.keys(place.item.variables).map((name) => [name, shown[name]]);
  return { item: shown["BLANKET_ITEM"] ?? "", variables: Object.fromEntries(columns) };
}

/** Like `forEachStanding`, for the items of a packed array. Each has the pack that ran it. */
function forEachItem(
  deps: MemberViewsDeps,
  of: StepOf,
  visit: (row: Row, position: number, state: TaskState) => void,
): void {
  const { round, steps } = of.group.decided.spec.progress ?? { round: 0, steps: "" };
  const isSeen = new Uint8Array(extentOf(deps, of).total);
  for (const row of countingRows(deps.replica, of).toReversed()) {
    const { position = 0, items = "" } = row.details?.member?.pack ?? {};
    const stands = roundOf(row) >= round || steps[of.number] === stepCodes.excused;
    const codes = decodeCodes(items);
    const live = deps.memberStates.livePack(row.id);
    for (const [offset, state] of itemStates(items, stateOf(deps, row), live).entries()) {
      if (codes[offset] === itemCodes.kept || isSeen[position + offset]) continue;
      isSeen[position + offset] = 1;
      if (stands || state === "SUCCESS") visit(row, position + offset, state);
    }
  }
}

function extentOf({ presenter }: MemberViewsDeps, { group, number }: StepOf) {
  const { array, progress } = group.decided.spec;
  const code = progress?.steps[number] ?? stepCodes.pending;
  return {
    total: progress?.tallies[number]?.total ?? array?.total ?? 0,
    isGoing: isUnfinished(code) && !isFinal(presenter.stateOf(group)),
  };
}

function arrayOf(plan: Plan, group: TaskRecord, name: string | undefined): StepOf {
  const number = plan.findIndex((each) => each.name === (name ?? ""));
  const step = plan[number];
  if (step?.items !== undefined) return { group, number, step };
  const names = plan.flatMap((each) => (each.items && each.name ? each.name : []));
  const message =
    names.length === 0
      ? "this task has no array steps."
      : `step must name an array step of this run: ${names.join(", ")}.`;
  throw new BlanketError("QUERY_INVALID", message, { field: "step" });
}

function stateOf({ presenter }: MemberViewsDeps, { bucket, record }: Row): TaskState {
  if (bucket !== "open" && bucket !== "claimed") return bucket;
  return record === undefined ? "WAITING" : presenter.stateOf(record);
}

/** Counts a launched member as the group does. */
function countedAs(state: TaskState): keyof typeof none {
  if (state === "SUCCESS") return "succeeded";
  if (state === "STOPPED") return "cancelled";
  if (state === "RUNNING" || state === "CLAIMED") return "running";
  return isFinal(state) ? "failed" : "waiting";
}
