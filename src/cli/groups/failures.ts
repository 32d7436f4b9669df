import type { Client } from "../../client/client.ts";
import { placeOf, type MemberSource } from "../../client/follow/members.ts";
import type { StepView } from "../../core/group/view.ts";
import { itemCodes } from "../../core/pack/pack.ts";
import { hasFailed, isFinal, taskStates } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { countText } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { failureHint } from "../present/failure-hint.ts";
import { taskSentence } from "../present/sentence.ts";
import { shortId } from "../present/short-id.ts";
import { fit } from "../present/width.ts";
import { say } from "../terminal/terminal.ts";

const shownMax = 5;
const itemColumnsMax = 60;
const errorColumnsMax = 200;
/** The summary must not wait long for a node that is unreachable. */
const errorWaitMs = 2_000;

/** Such as `resize/3 (cat.jpg)`. The item of a range is its index, so it is not repeated. */
export function memberLabel(task: TaskView, path = placeOf(task)): string {
  const { item, index } = task;
  const isTelling = item !== null && item !== String(index);
  return harmless(path.join("/") + (isTelling ? ` (${fit(item, itemColumnsMax)})` : ""));
}

/** One line for each of a group's first failures, then one that counts the rest. */
export async function failureLines(
  source: MemberSource,
  { id, group }: TaskView,
  linesAfter?: (member: TaskView) => Promise<readonly string[]>,
): Promise<readonly string[]> {
  if (!group) return [];
  const query = { parent: id, retried: false, states: taskStates.filter(hasFailed) };
  const first = await source.tasks({ ...query, limit: shownMax });
  const steps = group.kind === "workflow" ? await source.steps(id) : [];
  const allowed = new Set<string | null>(
    steps.flatMap((step) => (step.allowFailure ? step.name : [])),
  );
  const described = first
    .toSorted((a, b) => (a.step === b.step ? (a.index ?? 0) - (b.index ?? 0) : 0))
    .map(async (task) => {
      const note = allowed.has(task.step) ? " (allowed to fail)" : "";
      const line = `${memberLabel(task)}: ${taskSentence(task, Date.now())}${note}`;
      return [line].concat((await linesAfter?.(task)) ?? []);
    });
  const lines = [...unlaunchedFailures(steps), ...(await Promise.all(described)).flat()];
  const more = first.length < shownMax ? 0 : (await source.countTasks(query)) - shownMax;
  if (more > 0) {
    lines.push(
      `and ${countText(more)} more${group.pack ? " packs" : ""}: blanket ps --group ${shortId(id)} -s failed`,
    );
  }
  const cause = first.find(({ step }) => !allowed.has(step));
  const hint = cause && failureHint(cause);
  return hint === undefined ? lines : [...lines, `${hint}.`];
}

/** A step can fail without a task, for example if its file of items is invalid. */
function unlaunchedFailures(steps: readonly StepView[]): readonly string[] {
  return steps
    .filter(({ state, task, counts }) => hasFailed(state) && task === null && !counts?.failed)
    .slice(0, shownMax)
    .map(({ name, reason }) => harmless(`${name}: ${reason ?? "failed before it started"}`));
}

/** Returns undefined unless the group timed out, or ended with failed or cancelled members. */
export function retryAdvice({ id, state, group }: TaskView): string | undefined {
  if (!group || !isFinal(state) || state === "SUCCESS") return undefined;
  if (group.failed + group.cancelled === 0 && state !== "TIMEDOUT") return undefined;
  if (group.gang) return `To rerun the whole gang: blanket retry ${shortId(id)}`;
  const what =
    group.kind === "array"
      ? `rerun the ${group.pack ? "items" : "members"}`
      : "resume at the steps";
  return `To ${what} that did not succeed: blanket retry ${shortId(id)}`;
}

/** Follows the error line of a group that did not succeed. Does nothing for another task. */
export async function sayFailures(client: Client, task: TaskView): Promise<void> {
  // The group's failure has been reported, and decides the exit code.
  const lines = await failureLines(client, task, (member) =>
    lastError(client, member).catch(() => []),
  ).catch(() => []);
  for (const line of lines) say(`  ${line}`);
  const advice = retryAdvice(task);
  if (advice !== undefined) say(advice);
}

/** The last line that a member of an array wrote to stderr, if there is one. */
async function lastError(
  client: Client,
  { id, index, pack }: TaskView,
): Promise<readonly string[]> {
  // The last line of a pack may be from an item that succeeded.
  if (index === null || pack?.items.includes(itemCodes.succeeded)) return [];
  const signal = AbortSignal.timeout(errorWaitMs);
  let last = "";
  // Some programs end their message with blank lines.
  for await (const item of client.logLines(id, { stream: "stderr", tail: 5, signal })) {
    if (item.kind === "line") last = item.text.trim() || last;
  }
  return last === "" ? [] : [`  ${fit(harmless(last), errorColumnsMax)}`];
}
