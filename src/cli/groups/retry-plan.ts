import type { StepRetryView } from "../../core/group/view.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { counted, countText } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { sizeText, taskSentence } from "../present/sentence.ts";
import { shortId } from "../present/short-id.ts";

export type Retried = TaskView & { readonly steps: readonly StepRetryView[] };

/** One line that says how much runs again. */
export function retrySentence(task: Retried, isDryRun: boolean): string {
  const id = shortId(task.id);
  if (isDryRun) {
    if (task.steps.length > 0) return `${id} would rerun ${share(task)}`;
    return `${id} would ${isFinal(task.state) ? "" : "be given up if it is HELD, and "}run again as a new task`;
  }
  return task.group
    ? `${id} reruns ${share(task)} (blanket wait ${id})`
    : taskSentence(task, Date.now());
}

/** `steps` is empty if the group starts from nothing, or if the node is too old to tell. */
function share({ group, steps }: Retried): string {
  if (!group) return "";
  if (group.gang) return `its ${sizeText(group)}`;
  const [first] = steps;
  if (first === undefined) {
    const more = group.kind === "workflow" ? ", and the steps that need them" : "";
    return `${countText(group.total - group.succeeded)} of ${sizeText(group)}${more}`;
  }
  if (group.kind === "array") return memberShare(first.members ?? { total: group.total, kept: 0 });
  const current = steps.filter(({ action }) => action !== "drop");
  const { length } = current.filter(({ action }) => action === "run");
  return `${countText(length)} of ${counted(current.length, "step")}`;
}

function memberShare({ total, kept }: NonNullable<StepRetryView["members"]>): string {
  return `${countText(total - kept)} of ${counted(total, "member")}`;
}

const namedMax = 8;

const headings = {
  requested: "run (--from)",
  changed: "run (changed)",
  new: "run (new)",
  lost: "run (outputs are gone)",
  unfinished: "run (did not succeed)",
  stale: "run (after those)",
  keep: "keep",
  drop: "drop",
} as const;

/** The steps of a workflow run, with one line for each thing that the retry does with them. */
export function planLines({ group, steps }: Retried): readonly string[] {
  if (group?.kind !== "workflow") return [];
  const rows = Object.entries(headings)
    .map(([key, heading]) => ({
      heading,
      those: steps.filter(({ why, action }) => (why ?? action) === key),
    }))
    .filter(({ those }) => those.length > 0);
  const width = Math.max(...rows.map(({ heading }) => heading.length));
  const lines = rows.map(({ heading, those }) => `  ${heading.padEnd(width)}  ${namesOf(those)}`);
  const repeated = steps.filter((step) => step.if === "always" && step.why === "stale");
  if (repeated.length === 0 || !steps.some(({ action }) => action === "keep")) return lines;
  return [
    ...lines,
    `If ${namesOf(repeated)} has undone what a kept step set up, retry with --from STEP to repeat that step.`,
  ];
}

function namesOf(steps: readonly StepRetryView[]): string {
  const names = steps.slice(0, namedMax).map(({ name, action, members, resumes }) => {
    const notes = [action === "run" && members && memberShare(members), resumes && "resumes"];
    return notes.some(Boolean) ? `${name} (${notes.filter(Boolean).join(", ")})` : name;
  });
  const more = steps.length > namedMax ? ` and ${countText(steps.length - namedMax)} more` : "";
  return harmless(names.join(", ")) + more;
}
