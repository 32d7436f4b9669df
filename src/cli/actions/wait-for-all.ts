import type { Client } from "../../client/client.ts";
import { sharedPolls } from "../../client/follow/shared-polls.ts";
import { pauseMsEach, waitForAny } from "../../client/follow/wait-for-any.ts";
import { BlanketError } from "../../core/errors.ts";
import { taskStates, type TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { sayFailures } from "../groups/failures.ts";
import { taskSentence } from "../present/sentence.ts";
import { createProgress } from "../terminal/progress.ts";
import { print, say } from "../terminal/terminal.ts";
import { fetchHint } from "./fetch-hint.ts";
import { forEachId } from "./for-each-id.ts";
import { asJson } from "./submit.ts";
import { taskCount } from "./task-ids.ts";
import { waitForTask } from "./wait-for-task.ts";

/** Tasks that are polled at the same time. Each poll in flight takes a connection. */
const atOnceMax = 500;

interface WaitOptions {
  /** The state to wait for, instead of a successful end. */
  readonly wanted?: TaskState | undefined;
  readonly timeoutMs?: number | undefined;
  readonly json?: boolean | undefined;
  /** Reports only failures. */
  readonly quiet?: boolean | undefined;
}

/** Waits for tasks and prints how each ended. The first failure sets the exit code. */
export async function waitForAll(
  client: Client,
  ids: readonly string[],
  { wanted, timeoutMs, json, quiet }: WaitOptions,
): Promise<void> {
  const deadline = Date.now() + (timeoutMs ?? Infinity);
  const atOnce = Math.min(ids.length, atOnceMax);
  const states: TaskState[] = [];
  const groups: TaskView[] = [];
  const isThere = wanted && (({ state }: TaskView) => state === wanted);
  const polled = { ...client, task: sharedPolls(client, ids.length) };
  await forEachId(
    ids,
    async (id) => {
      const task = await waitForTask(polled, id, isThere, {
        timeoutMs: deadline - Date.now(),
        pauseMsMin: atOnce * pauseMsEach,
        // The progress line can show only one task.
        progress: ids.length === 1 ? createProgress() : undefined,
      });
      states.push(task.state);
      if (task.group && task.state !== (wanted ?? "SUCCESS")) groups.push(task);
      await refuseOtherEnd(client, task, wanted ?? "SUCCESS");
      if (quiet === true) return "";
      return json === true ? asJson(task) : `${taskSentence(task, Date.now())}\n`;
    },
    atOnce,
  );
  for (const group of groups) await sayFailures(client, group);
  if (ids.length > 1) say(total(ids.length, states));
}

/** Waits for the first task to end, and reports it as `waitForAll` would. */
export async function waitForFirst(
  client: Client,
  ids: readonly [string, ...string[]],
  { wanted, timeoutMs, json }: WaitOptions,
): Promise<void> {
  const isThere = wanted && (({ state }: TaskView) => state === wanted);
  const task = await waitForAny(client, ids, { isThere, timeoutMs });
  // A program needs to know which task it was, also if that has failed.
  if (json === true) await print(asJson(task));
  await forEachId([task.id], async () => {
    await refuseOtherEnd(client, task, wanted ?? "SUCCESS");
    return json === true ? "" : `${taskSentence(task, Date.now())}\n`;
  });
  if (task.group && task.state !== (wanted ?? "SUCCESS")) await sayFailures(client, task);
}

const stateWords: Readonly<Partial<Record<TaskState, string>>> = {
  SUCCESS: "succeeded",
  ERROR: "failed",
  TIMEDOUT: "timed out",
};

/** `states` lacks the tasks for which the wait timed out or failed. */
function total(count: number, states: readonly TaskState[]): string {
  const parts = taskStates.flatMap((state) => {
    const { length } = states.filter((one) => one === state);
    return length === 0 ? [] : [`${length} ${stateWords[state] ?? state.toLowerCase()}`];
  });
  if (states.length < count) parts.push(`${count - states.length} not seen to end`);
  return `${taskCount(count)}: ${parts.join(", ")}`;
}

async function refuseOtherEnd(client: Client, task: TaskView, wanted: TaskState): Promise<void> {
  // The task may have started and ended between two polls.
  if (task.state === wanted || (wanted === "RUNNING" && task.startedAt !== null)) return;
  const hint = await fetchHint(client, task);
  const sentences = [taskSentence(task, Date.now()).replace(/\.$/, ""), hint ?? []];
  throw new BlanketError("TASK_FAILED", `${sentences.flat().join(". ")}.`, { id: task.id });
}
