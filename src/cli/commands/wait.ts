import { Command } from "@oclif/core/command";

import { BlanketError } from "../../core/errors.ts";
import { isFinal, taskStates, type TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { forEachId } from "../actions/for-each-id.ts";
import { asJson } from "../actions/submit.ts";
import { idsArgument, readAllFilter, resolveIds, taskCount } from "../actions/task-ids.ts";
import { waitForTask } from "../actions/wait-for-task.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, filterFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, readStates } from "../flags/read-flag.ts";
import { readDurationFlag } from "../flags/read-time.ts";
import { missingFilesHint } from "../present/missing-files.ts";
import { taskSentence } from "../present/sentence.ts";
import { createProgress } from "../terminal/progress.ts";
import { say } from "../terminal/terminal.ts";

const waitFlags = {
  for: { kind: "text", value: "STATE", summary: "Wait for this state instead of the task's end." },
  timeout: {
    kind: "text",
    value: "TIME",
    summary: "Stop waiting after this duration, such as 5m.",
  },
  ...filterFlags,
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

/** Limits polling to 500 requests/s in total. A node allows 1,000 per client address. */
const pauseMsEach = 2;
/** Tasks that are polled at the same time. Each poll in flight takes a connection. */
const atOnceMax = 500;

export class Wait extends Command {
  static override summary = "Wait for tasks to end.";
  static override description =
    "Exits with code 1 if the wait times out or any task does not succeed. With --for, a task must reach that state instead. `all` selects every task that has not ended; with --name or --label, it also selects those that have. For several tasks, a total is printed on stderr.";
  static override examples = [
    "blanket wait 0e4f 9ab0",
    "blanket wait last --for RUNNING --timeout 5m",
  ];
  static override args = { id: idsArgument };
  static override flags = oclifFlags(waitFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Wait);
    const wanted = readState(flags.for);
    const timeoutMs = readTimeout(flags.timeout);
    const client = connect(flags);
    const filter = readAllFilter(args.id, flags);
    // The result for a batch must not depend on whether a task failed before the wait began.
    const isBatch = filter.name !== undefined || filter.label !== undefined;
    const ids = await resolveIds(client, args.id, {
      verb: "Wait for",
      states: taskStates.filter((state) => isBatch || !isFinal(state)),
      filter,
      yes: true,
    });
    if (isBatch && ids.length === 0) {
      throw new BlanketError("TASK_UNKNOWN", "there is nothing to wait for; check the filter.");
    }
    const deadline = Date.now() + (timeoutMs ?? Infinity);
    const atOnce = Math.min(ids.length, atOnceMax);
    const states: TaskState[] = [];
    await forEachId(
      ids,
      async (id) => {
        const task = await waitForTask(client, id, ({ state }) => state === wanted, {
          timeoutMs: deadline - Date.now(),
          pauseMsMin: atOnce * pauseMsEach,
          // The progress line can show only one task.
          progress: ids.length === 1 ? createProgress() : undefined,
        });
        states.push(task.state);
        refuseOtherEnd(task, wanted ?? "SUCCESS");
        return flags.json ? asJson(task) : `${taskSentence(task, Date.now())}\n`;
      },
      atOnce,
    );
    if (ids.length > 1) say(total(ids.length, states));
  }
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

function refuseOtherEnd(task: TaskView, wanted: TaskState): void {
  // The task may have started and ended between two polls.
  if (task.state === wanted || (wanted === "RUNNING" && task.startedAt !== null)) return;
  const sentences = [taskSentence(task, Date.now()), missingFilesHint(task) ?? []].flat();
  throw new BlanketError("TASK_FAILED", `${sentences.join(". ")}.`, { id: task.id });
}

function readState(text: string | undefined): TaskState | undefined {
  if (text === undefined) return undefined;
  const [state, ...others] = readStates("--for", text);
  if (state !== undefined && others.length === 0) return state;
  throw invalidFlag("--for", text, `pass exactly one state, such as ${state}`);
}

function readTimeout(text: string | undefined): number | undefined {
  return text === undefined ? undefined : readDurationFlag("--timeout", text);
}
