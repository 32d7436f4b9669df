// Why a group failed: its first failures, and the end of the first log among them.

import { type Failure, firstFailures, type MemberQuery } from "../../core/group/failures.ts";
import type { TaskId } from "../../core/ids.ts";
import type { Notice } from "../../core/notify/notices.ts";
import { itemView } from "../../core/pack/item-view.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import { hasFailed, ownState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { lagging } from "../groups/availability.ts";
import { forEachStanding } from "../groups/member-rows.ts";
import { stepViews, type StepViewsDeps } from "../groups/step-views.ts";
import { listItems } from "../items/list-items.ts";
import { openItem } from "../items/open-item.ts";
import { ifUnreadable } from "../items/read-pack.ts";
import { readLogEnd } from "../logs/kept-tail.ts";
import { readRecords } from "../replica/read-records.ts";

export type CausesDeps = StepViewsDeps;

/** For each of up to three reads from other nodes, which may have just become unreachable. */
const waitMsMax = 4_000;

export function inTime<T>({ ports }: CausesDeps, work: Promise<T>, ms = waitMsMax): Promise<T> {
  return new Promise((resolve, reject) => {
    const cancel = ports.clock.after(ms, () => reject(new Error("its node did not answer")));
    void work.then(resolve, reject).finally(cancel);
  });
}

export function isFailedGroup(record: TaskRecord, { event }: Notice): boolean {
  const isBad = event === "failure" || event === "lost";
  return isBad && isGroup(record.decided.spec) && hasFailed(ownState(record));
}

/** @throws if no reachable node has the plan of the workflow */
export async function causesOf(deps: CausesDeps, group: TaskRecord) {
  const { clock } = deps.ports;
  const itemsDueAt = clock.monotonic() + waitMsMax;
  const source = {
    steps: async (id: string) => stepViews(deps, await recordOf(deps, id)),
    members: (query: MemberQuery) => membersOf(deps, query),
    // If that fails, the pack stands for its items, and its reason names the first of them.
    items: (pack: TaskView) =>
      inTime(deps, itemsOf(deps, pack), Math.max(0, itemsDueAt - clock.monotonic())).catch(
        () => [],
      ),
  };
  return inTime(deps, firstFailures(source, deps.presenter.show(group), false), 2 * waitMsMax);
}

export async function recordOf({ replica }: CausesDeps, id: string): Promise<TaskRecord> {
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

async function itemsOf(deps: CausesDeps, pack: TaskView): Promise<readonly TaskView[]> {
  const items = await listItems(deps, await recordOf(deps, pack.id));
  return items.filter(({ state }) => state !== "SUCCESS").map((item) => itemView(pack, item));
}

/** Empty if none of them has run. @throws if no reachable node has that log */
export async function firstLogEnd(deps: CausesDeps, causes: readonly Failure[], bytesMax: number) {
  const { task, isItem } = causes.find((cause) => cause.task?.node) ?? {};
  if (task === undefined) return "";
  if (isItem) return inTime(deps, itemLogEnd(deps, task, bytesMax));
  return inTime(deps, readLogEnd(deps, task.id as TaskId, task.attempt || 1, bytesMax));
}

/** Without the pack's report, the end of the pack's log is the best that is left. */
async function itemLogEnd(deps: CausesDeps, item: TaskView, bytesMax: number): Promise<string> {
  const pack = await recordOf(deps, item.id);
  const { id, files } = await openItem(deps, pack, { index: item.index ?? 0 });
  const own = await readLogEnd(deps, id, item.attempt || 1, bytesMax, files).catch(ifUnreadable);
  return own ?? readLogEnd(deps, id, pack.decided.value.n, bytesMax);
}
