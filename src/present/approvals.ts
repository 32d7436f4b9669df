import type { StepView } from "../core/group/view.ts";
import { causeOf } from "../core/task/cause-of.ts";
import { isFinal, type TaskState, taskStates } from "../core/task/state.ts";
import type { TaskView } from "../core/task/task-view.ts";

/** A question that waits for its answer. */
export interface OpenApproval {
  /** Such as `deploy`, or `site/2/deploy` in a nested run. */
  readonly path: string;
  readonly question: string;
}

interface Source {
  steps(id: string): Promise<readonly StepView[]>;
  tasks(query: { parent: string; states: readonly TaskState[] }): Promise<readonly TaskView[]>;
}

export const unfinishedStates = taskStates.filter((state) => !isFinal(state));

/** True for a group with a question of its own, or in the first nested run that is stuck. */
export function waitsForApproval(task: TaskView): boolean {
  return causeOf(task) === "approval";
}

/** Each nested run costs two requests, and an array can have a thousand that wait. */
const nestedRunsMax = 10;

/** The questions of a run, then those of the first runs that are nested in it. */
export async function openApprovals(
  source: Source,
  run: TaskView,
): Promise<readonly OpenApproval[]> {
  if (!waitsForApproval(run)) return [];
  const all = (await source.steps(run.id)).flatMap(({ name, state, approval }) =>
    approval?.answer === null && !isFinal(state) ? { path: name, question: approval.question } : [],
  );
  const members = await source.tasks({ parent: run.id, states: unfinishedStates });
  for (const nested of members.filter(waitsForApproval).slice(0, nestedRunsMax)) {
    const place = [nested.step ?? [], nested.index ?? []].flat().join("/");
    for (const { path, question } of await openApprovals(source, nested))
      all.push({ path: `${place}/${path}`, question });
  }
  return all;
}
