// Why a group failed: its first failures, and the end of the first log among them.

import {
  type Failure,
  failuresListedMax,
  firstFailures,
  type MemberQuery,
} from "../../core/group/failures.ts";
import { itemLabel } from "../../core/group/item-label.ts";
import { isGroup } from "../../core/group/plan.ts";
import type { TaskId } from "../../core/ids.ts";
import { logStreams } from "../../core/log/live.ts";
import type { Notice } from "../../core/notify/notices.ts";
import { itemView, packItem } from "../../core/pack/item-view.ts";
import { decodeCodes } from "../../core/pack/pack.ts";
import type { ItemRun } from "../../core/pack/report.ts";
import { stateOfCode } from "../../core/pack/states.ts";
import { maskDerived } from "../../core/task-type/mask.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { hasFailed, ownState } from "../../core/task/state.ts";
import { readReport } from "../execution/collect-pack.ts";
import { createResultFiles } from "../files/result-files.ts";
import { lagging } from "../groups/availability.ts";
import { forEachStanding } from "../groups/member-rows.ts";
import { sourceIn } from "../groups/packs/source.ts";
import { stepViews, type StepViewsDeps } from "../groups/step-views.ts";
import { createLogFiles, readLogEnd } from "../logs/kept-tail.ts";
import { readRecords } from "../replica/read-records.ts";

export type CausesDeps = StepViewsDeps;

/** `run` is set for an item of a pack, whose output is a part of the pack's log. */
type Cause = Failure & { readonly run?: ItemRun };

/** For each of up to three reads from other nodes, which may have just become unreachable. */
const waitMsMax = 4_000;

function inTime<T>({ ports }: CausesDeps, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = ports.clock.after(waitMsMax, () => reject(new Error("its node did not answer")));
    void work.then(resolve, reject).finally(cancel);
  });
}

export function isFailedGroup(record: TaskRecord, { event }: Notice): boolean {
  const isBad = event === "failure" || event === "lost";
  return isBad && isGroup(record.decided.spec) && hasFailed(ownState(record));
}

/** @throws if no reachable node has the plan of the workflow */
export async function causesOf(deps: CausesDeps, group: TaskRecord) {
  const source = {
    steps: async (id: string) => stepViews(deps, await recordOf(deps, id)),
    members: (query: MemberQuery) => membersOf(deps, query),
  };
  const found = await inTime(deps, firstFailures(source, deps.presenter.show(group), false));
  // A pack without its report stands for its items, and its reason names the first of them.
  const lists = found.first.map((one) => inTime(deps, itemsOf(deps, one)).catch(() => [one]));
  const all: readonly Cause[] = (await Promise.all(lists)).flat();
  const first = all.slice(0, failuresListedMax);
  return { first, more: found.more + all.length - first.length };
}

async function recordOf({ replica }: CausesDeps, id: string): Promise<TaskRecord> {
  const record = await replica.fetch(id as TaskId);
  if (record === undefined) throw lagging(`the task ${id}`);
  return record;
}

async function membersOf(
  deps: CausesDeps,
  { parent, step: name = "", states, limit }: MemberQuery,
) {
  const { replica, plans, presenter } = deps;
  const group = await recordOf(deps, parent);
  const plan = await plans.of(group.decided.spec);
  const number = plan.findIndex((each) => each.name === name);
  const step = plan[number];
  if (step === undefined) return [];
  const ids: TaskId[] = [];
  forEachStanding(replica, { group, number, step }, (row) => {
    if (ids.length === limit) return;
    const state = row.record ? presenter.stateOf(row.record) : row.bucket;
    if (states.some((wanted) => wanted === state)) ids.push(row.id);
  });
  return presenter.showAll(await readRecords(deps, ids));
}

/** Replaces a pack with its failed items. */
async function itemsOf(deps: CausesDeps, failure: Failure): Promise<readonly Cause[]> {
  const { task, path } = failure;
  if (!task?.pack) return [failure];
  const record = await recordOf(deps, task.id);
  const { member } = record.decided.spec;
  if (!member?.pack) return [failure];
  const { position } = member.pack;
  const { group, number, items } = await sourceIn(deps, await recordOf(deps, member.group), member);
  const files = createResultFiles(deps);
  const report = await readReport({ files }, { record, attempt: task.attempt }, task.pack.items);
  const codes = decodeCodes(task.pack.items);
  const causes = [...report].flatMap(([offset, item]): Cause[] => {
    const state = stateOfCode(codes.charAt(offset));
    if (state === undefined || !hasFailed(state)) return [];
    // The report is not masked.
    const { text, variables } = items.at(position + offset);
    const shown = maskDerived({ ...task.defaultEnv, ...variables, BLANKET_ITEM: text }, true);
    const own = { ...item, text: shown.variables["BLANKET_ITEM"] ?? "", row: shown.variables };
    const view = itemView(task, packItem(task, own, state));
    const label = itemLabel(view, group.decided.spec.progress?.tallies[number]?.columns);
    const place = { path: [...path.slice(0, -1), String(item.index)], item: label };
    const reason = view.reason && shown.text(view.reason);
    return [
      { ...failure, ...place, state, reason, task: view, ...(item.run && { run: item.run }) },
    ];
  });
  return causes.length > 0 ? causes : [failure];
}

/** Empty if none of them has run. @throws if no reachable node has that log */
export async function firstLogEnd(deps: CausesDeps, causes: readonly Cause[], bytesMax: number) {
  const { task, run } = causes.find((cause) => cause.task?.node) ?? {};
  if (task === undefined) return "";
  const id = task.id as TaskId;
  if (run === undefined) return inTime(deps, readLogEnd(deps, id, task.attempt || 1, bytesMax));
  const files = createLogFiles(deps);
  const ends = logStreams.map(async (stream) => {
    const [first, last] = run[stream];
    const to = Math.min(last, await files.logSize(id, stream));
    const from = Math.max(first, to - bytesMax);
    return to > from
      ? new TextDecoder().decode(await files.readLog(id, stream, from, to - from))
      : "";
  });
  return (await inTime(deps, Promise.all(ends))).join("");
}
