import type { Client } from "../../client/client.ts";
import { bytesText } from "../../core/bytes.ts";
import type { StepRetryView } from "../../core/group/view.ts";
import { limits } from "../../core/limits.ts";
import { actionStates } from "../../core/task/bulk-action.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { counted, countText } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { itemLines } from "../../present/item-notes.ts";
import { lostWorkText } from "../../present/starts-over.ts";
import { changeLines } from "../../present/step-changes.ts";
import { sizeText, taskSentence } from "../present/sentence.ts";
import { shortId } from "../present/short-id.ts";

export type Retried = TaskView & { readonly steps: readonly StepRetryView[] };

/** One line that says how much runs again. */
export function retrySentence(task: Retried, isDryRun: boolean, isCopy = false): string {
  const id = shortId(task.id);
  if (isDryRun) {
    if (task.steps.length > 0) return `${id} would rerun ${share(task)}`;
    return `${id} would ${isFinal(task.state) ? "" : "be given up if it is HELD, and "}run again as a new task`;
  }
  return task.group && !isCopy
    ? `${id} reruns ${share(task)} (blanket wait ${id})`
    : taskSentence(task, Date.now());
}

/** Says that the retry resumes, or loses a long run. In a dry run, `task` is the original. */
export async function resumeLine(
  source: Pick<Client, "tasks">,
  task: Retried,
  isDryRun: boolean,
): Promise<string | undefined> {
  const { id, group, checkpoint, checkpointBytes, state } = task;
  const start = `${shortId(id)} ${isDryRun ? "would resume" : "resumes"} from`;
  const advice = "to start over, retry with --fresh";
  const restart = `${shortId(id)} ${isDryRun ? "would start" : "starts"}`;
  if (group) {
    const members = await membersToRerun(source, task);
    if (members.some((one) => one.checkpoint !== null))
      return `${start} the checkpoints of its members; ${advice}`;
    const [loss] = members.flatMap((one) => lostWorkText(one, task) ?? []);
    return loss && `${restart} those members over: one ${loss}`;
  }
  if (checkpoint === null) {
    const original = isDryRun ? task : await originalOf(source, task);
    const loss = original && lostWorkText(original, task);
    return loss && `${restart} over: the last attempt ${loss}`;
  }
  if (typeof checkpoint !== "string" || (isDryRun && state === "SUCCESS")) return undefined;
  return `${start} ${checkpointText(checkpoint, checkpointBytes)}; ${advice}`;
}

function checkpointText(text: string, fileBytes: number | null): string {
  if (text !== "") return `the checkpoint ${JSON.stringify(harmless(text.slice(0, 60)))}`;
  return fileBytes ? `the checkpoint's files (${bytesText(fileBytes)})` : "the checkpoint";
}

/** The retry has been accepted, so a failure here must not fail the command. */
async function originalOf(source: Pick<Client, "tasks">, { retryOf }: Retried) {
  if (retryOf === null) return undefined;
  return (await source.tasks({ ids: [retryOf] }).catch(() => [])).at(0);
}

/** Looks only at the newest members, and not into nested groups. */
async function membersToRerun(source: Pick<Client, "tasks">, { id, group, steps }: Retried) {
  const names = steps.flatMap(({ name, why }) => (why === "unfinished" ? name : []));
  if (names.length === 0) return [];
  const states = group?.gang ? undefined : actionStates.retry;
  const query = { parent: id, states, reverseSort: true, limit: limits.listDefault };
  // The retry has been accepted, so a failure here must not fail the command.
  const members = await source.tasks(query).catch(() => []);
  const newest = new Map(members.toReversed().map((one) => [`${one.step}/${one.index}`, one]));
  return [...newest.values()].filter((one) => names.includes(one.step ?? ""));
}

/** `steps` is empty if the group starts from nothing. */
function share({ group, steps }: Retried): string {
  if (!group) return "";
  if (group.gang) return `its ${sizeText(group)}`;
  const [first] = steps;
  if (first === undefined) {
    const more = group.kind === "workflow" ? ", and the steps that need them" : "";
    return `${countText(group.total - group.succeeded)} of ${sizeText(group)}${more}`;
  }
  if (group.kind === "array")
    return memberShare(first.members ?? { total: group.total, kept: 0 }, "member");
  const current = steps.filter(({ action }) => action !== "drop");
  const { length } = current.filter(({ action }) => action === "run");
  return `${countText(length)} of ${counted(current.length, "step")}`;
}

function memberShare(
  { total, kept }: NonNullable<StepRetryView["members"]>,
  noun = "member",
): string {
  return `${countText(total - kept)} of ${counted(total, noun)}`;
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

/** One line for each thing that the retry does with the steps of a run, and what has changed. */
export function planLines(task: Retried, from: readonly string[] = []): readonly string[] {
  if (task.group?.kind !== "workflow")
    return [...changeLines(task.steps), ...itemLines(task.steps)];
  const steps = task.steps.map((step) => withPaths(step, from));
  const rows = Object.entries(headings)
    .map(([key, heading]) => ({
      heading,
      those: steps.filter(({ why, action }) => (why ?? action) === key),
    }))
    .filter(({ those }) => those.length > 0);
  const width = Math.max(...rows.map(({ heading }) => heading.length));
  const lines = [
    ...rows.map(({ heading, those }) => `  ${heading.padEnd(width)}  ${namesOf(those)}`),
    ...changeLines(task.steps),
    ...itemLines(task.steps),
  ];
  const repeated = steps.filter((step) => step.if === "always" && step.why === "stale");
  if (repeated.length === 0 || !steps.some(({ action }) => action === "keep")) return lines;
  return [
    ...lines,
    `If ${namesOf(repeated)} has undone what a kept step set up, retry with --from STEP to repeat that step.`,
  ];
}

/** Names a step by the paths that the user gave, if only those parts of it run again. */
function withPaths(step: StepRetryView, from: readonly string[]): StepRetryView {
  const paths = from.filter((path) => path.startsWith(`${step.name}/`));
  const isPartial = step.why === "requested" && (step.members !== null || step.resumes);
  return isPartial && paths.length > 0 ? { ...step, name: paths.join(", ") } : step;
}

function namesOf(steps: readonly StepRetryView[]): string {
  const names = steps.slice(0, namedMax).map(({ name, action, members, resumes }) => {
    const notes = [action === "run" && members && memberShare(members), resumes && "resumes"];
    return notes.some(Boolean) ? `${name} (${notes.filter(Boolean).join(", ")})` : name;
  });
  const more = steps.length > namedMax ? ` and ${countText(steps.length - namedMax)} more` : "";
  return harmless(names.join(", ")) + more;
}
