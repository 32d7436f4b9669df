// Stores where the members of earlier rounds stand, and shows them there.
// @see docs/decisions/0027-members-by-item.md

import { BlanketError, undefinedIf } from "../../../core/errors.ts";
import { itemContentsFeature, preciseRetriesFeature } from "../../../core/features.ts";
import { type ItemChange, keptIndex, renumbered } from "../../../core/group/moves.ts";
import type { Plan, PlanStep } from "../../../core/group/plan.ts";
import { plannedProgress, type StepChange } from "../../../core/group/rounds.ts";
import type { NodeId, TaskId } from "../../../core/ids.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import type { FileReference } from "../../../core/spec/file-reference.ts";
import type { Progress } from "../../../core/spec/progress.ts";
import { requiring, type TaskSpec } from "../../../core/spec/spec.ts";
import type { Listed } from "../../../core/task/brief.ts";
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
  if (!changes.some(isRenumbering)) return planned;
  const plan = await deps.plans.of(last.decided.spec);
  const steps = changes.flatMap((change) => {
    const step = plan[change.was ?? -1];
    if (step === undefined || (change.cause !== undefined && !change.shelved)) return [];
    return [[step, isRenumbering(change) ? change.redo : undefined] as const];
  });
  return { ...planned, renumberings: await storeRenumberings(deps, last, steps, round) };
}

function isRenumbering({ cause, redo }: StepChange): boolean {
  return cause === undefined && redo?.isRenumbering === true;
}

/** Stores the history of each step, with the change that `round` adds to it. @throws NODE_AWAY */
export async function storeRenumberings(
  deps: InputsDeps,
  group: TaskRecord,
  steps: readonly (readonly [PlanStep, ItemChange | undefined])[],
  round: number,
): Promise<FileReference> {
  const histories = steps.flatMap(([{ name, renumberings = [] }, change]) => {
    const { ranges, moves, layout } = change ?? {};
    // Only the newest layout is ever read.
    const earlier = layout ? renumberings.map(({ layout: _old, ...rest }) => rest) : renumberings;
    const history = [...earlier, ...(change ? [{ round, ranges, moves, layout }] : [])];
    return history.length > 0 ? [[name, history] as const] : [];
  });
  const { sha256, sizeBytes } = await storeText(deps.ports, JSON.stringify(histories));
  const file = { path: "renumberings", sha256, sizeBytes };
  if (await replicateBlobs(deps, keepersOf(deps, group), [file])) return file;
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
  const features = [
    ...(progress.renumberings ? [preciseRetriesFeature] : []),
    ...(progress.shelved ? [itemContentsFeature] : []),
  ];
  return features.length > 0 ? { ...requiring(next, ...features), progress } : next;
}

type ShowDeps = Pick<InputsDeps, "replica" | "plans"> & { readonly presenter: TaskPresenter };

/**
 * Shows tasks, each member that a retry has kept with the index that its item has now. `parent` is
 * the group that was asked for, which may continue the members' own.
 */
export async function showRenumbered<IsBrief extends boolean = false>(
  deps: ShowDeps,
  records: readonly TaskRecord[],
  parent?: TaskId,
  isBrief?: IsBrief,
): Promise<readonly Listed<IsBrief>[]> {
  const plans = new Map<TaskId, Plan | undefined>();
  const views = [...deps.presenter.showAll(records, isBrief)];
  for (const [place, view] of views.entries()) {
    const member = records[place]?.decided.spec.member;
    if (member?.index === undefined) continue;
    const group = parent ?? member.group;
    if (!plans.has(group)) plans.set(group, await renumberedPlan(deps, group));
    const step = plans.get(group)?.find(({ name }) => name === (member.step ?? ""));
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
