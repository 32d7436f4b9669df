// Stores where the members of earlier rounds stand, and shows them there.
// @see docs/decisions/0027-members-by-item.md

import { BlanketError, undefinedIf } from "../../../core/errors.ts";
import { preciseRetriesFeature } from "../../../core/features.ts";
import { keptIndex, renumbered } from "../../../core/group/moves.ts";
import type { Plan } from "../../../core/group/plan.ts";
import { plannedProgress, type StepChange } from "../../../core/group/rounds.ts";
import type { NodeId, TaskId } from "../../../core/ids.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import type { Progress } from "../../../core/spec/progress.ts";
import { requiring, type TaskSpec } from "../../../core/spec/spec.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { storeText } from "../../files/blob-text.ts";
import { replicateBlobs } from "../../files/replicate-blobs.ts";
import type { TaskPresenter } from "../../query/task-view.ts";
import type { InputsDeps } from "../inputs.ts";

/**
 * Like `plannedProgress`, and stores the changes that do not fit into a spec. `progress` is that of
 * `last`. @throws NODE_AWAY
 */
export async function plannedRound(
  deps: InputsDeps,
  last: TaskRecord,
  progress: Progress,
  changes: readonly StepChange[],
  round: number,
): Promise<Progress> {
  const planned = plannedProgress(progress, changes, round);
  const keeping = changes.filter(({ cause }) => cause === undefined);
  if (!keeping.some(({ redo }) => redo?.isRenumbering)) return planned;
  const plan = await deps.plans.of(last.decided.spec);
  const histories = keeping.flatMap(({ was = -1, redo }) => {
    const { name, renumberings = [] } = plan[was] ?? {};
    const added = redo?.isRenumbering ? [{ round, ranges: redo.ranges, moves: redo.moves }] : [];
    const history = [...renumberings, ...added];
    return history.length > 0 ? [[name, history] as const] : [];
  });
  const { sha256, sizeBytes } = await storeText(deps.ports, JSON.stringify(histories));
  const file = { path: "renumberings", sha256, sizeBytes };
  if (await replicateBlobs(deps, keepersOf(deps, last), [file]))
    return { ...planned, renumberings: file };
  const message = "the new order of the items could not be copied to a quorum; try again.";
  throw new BlanketError("NODE_AWAY", message);
}

/** The group's own voters may be gone, so these are the ones that a new task would get. */
function keepersOf({ members, options }: InputsDeps, group: TaskRecord): readonly NodeId[] {
  const successors = members.isDeparting(options.nodeId) ? members.successors(group) : [];
  if (successors.length > 0) return successors;
  return members.votersFor(group.id, {}, new Set());
}

export function withProgress(spec: TaskSpec, progress: Progress) {
  const next = { ...spec, progress };
  return progress.renumberings ? { ...requiring(next, preciseRetriesFeature), progress } : next;
}

type ShowDeps = Pick<InputsDeps, "replica" | "plans"> & { readonly presenter: TaskPresenter };

/**
 * Shows tasks, each member that a retry has kept with the index that its item has now. `parent` is
 * the group that was asked for, which may continue the members' own.
 */
export async function showRenumbered(
  deps: ShowDeps,
  records: readonly TaskRecord[],
  parent?: TaskId,
): Promise<readonly TaskView[]> {
  const plans = new Map<TaskId, Plan | undefined>();
  const views = [...deps.presenter.showAll(records)];
  for (const [place, view] of views.entries()) {
    const member = records[place]?.decided.spec.member;
    if (member?.step === undefined || member.index === undefined) continue;
    const group = parent ?? member.group;
    if (!plans.has(group)) plans.set(group, await renumberedPlan(deps, group));
    const step = plans.get(group)?.find(({ name }) => name === member.step);
    const index = renumbered(step?.renumberings, member, keptIndex) ?? member.index;
    if (index !== member.index) views[place] = { ...view, index };
  }
  return views;
}

export async function showOne(deps: ShowDeps, record: TaskRecord): Promise<TaskView> {
  return (await showRenumbered(deps, [record]))[0] ?? deps.presenter.show(record);
}

/** If it cannot be read, members are still shown, with the index that they ran with. */
async function renumberedPlan({ replica, plans }: ShowDeps, id: TaskId) {
  const spec = (await replica.fetch(id).catch(undefinedIf("RECORD_DAMAGED")))?.decided.spec;
  return (
    spec?.progress?.renumberings && plans.of(spec).catch(undefinedIf("FILES_GONE", "NODE_AWAY"))
  );
}
