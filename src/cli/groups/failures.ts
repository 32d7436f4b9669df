import type { Client } from "../../client/client.ts";
import { placeOf, type MemberSource } from "../../client/follow/members.ts";
import { listedItems } from "../../client/follow/pack-items.ts";
import { type Failure, type FailureSource, firstFailures } from "../../core/group/failures.ts";
import { itemLabel } from "../../core/group/item-label.ts";
import { itemCodes } from "../../core/spec/pack.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { countText } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { fetchHint } from "../actions/fetch-hint.ts";
import { taskSentence } from "../present/sentence.ts";
import { shortId } from "../present/short-id.ts";
import { fit } from "../present/width.ts";
import { say } from "../terminal/terminal.ts";
import { resendFlags } from "../type-file/resend.ts";

const itemColumnsMax = 60;
const errorColumnsMax = 200;
/** The summary must not wait long for a node that is unreachable. */
const errorWaitMs = 2_000;

/** Such as `resize/3 (cat.jpg)`. */
export function memberLabel(
  task: TaskView,
  path = placeOf(task),
  columns?: readonly string[],
): string {
  return placeLabel({ path, item: itemLabel(task, columns) });
}

function placeLabel({ path, item }: Pick<Failure, "path" | "item">): string {
  return harmless(path.join("/") + (item === null ? "" : ` (${fit(item, itemColumnsMax)})`));
}

/** Undefined if the task is not a pack, or if the node cannot list its items. */
export async function itemViews(client: MemberSource, task: TaskView) {
  const items = task.pack && (await listedItems(client, { task, path: [] }));
  return items?.map((item) => item.task);
}

/** One line for each of a group's first failures, then one that counts the rest. */
export async function failureLines(
  client: Client,
  group: TaskView,
  linesAfter?: (member: TaskView, isItem: boolean) => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const source: FailureSource = {
    steps: (id) => client.steps(id),
    members: (query) => client.tasks({ ...query, retried: false }),
    items: (pack) => itemViews(client, pack),
  };
  const { first, more } = await firstFailures(source, group, true);
  const described = first.map(async (failure) => {
    const { task, reason, isAllowed, isItem = false } = failure;
    const end = task
      ? taskSentence(task, Date.now())
      : harmless(reason ?? "failed before it started");
    const line = `${placeLabel(failure)}: ${end}${isAllowed ? " (allowed to fail)" : ""}`;
    return [line].concat((task && (await linesAfter?.(task, isItem))) ?? []);
  });
  const lines = (await Promise.all(described)).flat();
  if (more > 0)
    lines.push(`and ${countText(more)} more: blanket ps --group ${shortId(group.id)} -s failed`);
  const cause = first.find(({ task, isAllowed }) => task && !isAllowed)?.task;
  const hint = cause && (await fetchHint(client, cause));
  return hint === undefined ? lines : [...lines, `${hint}.`];
}

/** Returns undefined unless the group timed out, or ended with failed or cancelled members. */
export function retryAdvice(task: TaskView): string | undefined {
  const { id, state, group } = task;
  if (!group || !isFinal(state) || state === "SUCCESS") return undefined;
  if (group.failed + group.cancelled === 0 && state !== "TIMEDOUT") return undefined;
  const command = `blanket retry ${shortId(id)}${resendFlags(task)}`;
  if (group.gang) return `To rerun the whole gang: ${command}`;
  const what = group.kind === "array" ? "rerun the members" : "resume at the steps";
  return `To ${what} that did not succeed: ${command}`;
}

/** Follows the error line of a group that did not succeed. Does nothing for another task. */
export async function sayFailures(client: Client, task: TaskView): Promise<void> {
  if (task.private) return;
  // The group's failure has been reported, and decides the exit code.
  const lines = await failureLines(client, task, (member, isItem) =>
    lastError(client, member, isItem).catch(() => []),
  ).catch(() => []);
  for (const line of lines) say(`  ${line}`);
  const advice = retryAdvice(task);
  if (advice !== undefined) say(advice);
}

/** The last line with words that a member of an array wrote to stderr, if there is one. */
async function lastError(
  client: Client,
  { id, index, pack }: TaskView,
  isItem: boolean,
): Promise<readonly string[]> {
  // The last line of a pack may be from an item that succeeded.
  if (index === null || pack?.items.includes(itemCodes.succeeded)) return [];
  const signal = AbortSignal.timeout(errorWaitMs);
  let last = "";
  // Some programs end their message with blank lines, and torchrun and mpirun with a rule.
  for await (const item of client.logLines(id, {
    stream: "stderr",
    tail: 5,
    signal,
    ...(isItem && { item: index }),
  })) {
    if (item.kind === "line" && /[\p{L}\p{N}]/u.test(item.text)) last = item.text.trim();
  }
  return last === "" ? [] : [`  ${fit(harmless(last), errorColumnsMax)}`];
}
