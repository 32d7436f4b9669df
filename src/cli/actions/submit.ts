import type { Client } from "../../client/client.ts";
import type { NewTask, SubmittedTask } from "../../client/submit.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { FlagTable, GivenFlags } from "../flags/flag-table.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import { submittedSentence, taskSentence } from "../present/sentence.ts";
import { createProgress } from "../terminal/progress.ts";
import { reportFailure } from "../terminal/report-failure.ts";
import { print, say } from "../terminal/terminal.ts";
import { followTask, reportEnd, waitForTask } from "./wait-for-task.ts";
import { type UploadFlags, withUploads } from "./with-uploads.ts";

/** Output flags shared by `run` and `submit`. */
export const reportFlags = {
  wait: {
    kind: "switch",
    summary: "Wait for the task to end. Exit with code 1 unless it succeeds.",
  },
  follow: {
    kind: "switch",
    summary: "Like --wait, and also stream the task's stdout and stderr.",
  },
  get: {
    kind: "text",
    value: "DIR",
    summary:
      "Like --wait, and then download the task's directory to DIR, also if the task fails. A file that would be replaced is kept as NAME.~N~.",
  },
  "exit-code": {
    kind: "switch",
    summary:
      "With --wait, --follow or --get, exit with the task's exit code, or 128 plus the signal number.",
  },
  quiet: { kind: "switch", char: "q", summary: "Print only the task id." },
} as const satisfies FlagTable;

type Tell = GivenFlags<typeof reportFlags> & { readonly json?: boolean | undefined };

export async function submitAndReport(
  client: Client,
  task: NewTask,
  tell: Tell & UploadFlags,
): Promise<void> {
  await checkReportFlags(tell);
  const submitted = await withUploads(client, tell, (fields, files) =>
    client.submit({ ...task, ...fields }, files),
  );
  await reportSubmitted(client, submitted, tell);
}

/** Call this before the task is submitted. @throws COMMAND_INVALID */
export async function checkReportFlags(tell: Tell): Promise<void> {
  if (tell.get !== undefined) (await import("./get-results.ts")).checkResultDirectory(tell.get);
  else if (tell.wait !== true && tell.follow !== true) {
    refuseFlags(tell, ["exit-code"], "requires --wait, --follow or --get");
  }
}

export async function reportSubmitted(
  client: Client,
  submitted: SubmittedTask,
  tell: Tell,
): Promise<void> {
  tellWarnings(submitted);
  if (tell.follow === true) await follow(client, submitted, tell);
  else if (tell.wait === true || tell.get !== undefined) await wait(client, submitted, tell);
  else if (tell.json === true)
    await print(asJson({ ...submitted.task, warnings: submitted.warnings }));
  else await print(`${firstLine(submitted, tell)}\n`);
}

function firstLine({ task, created }: SubmittedTask, { quiet }: Tell): string {
  return quiet === true ? task.id : submittedSentence(task, created, Date.now());
}

async function follow(client: Client, submitted: SubmittedTask, tell: Tell): Promise<void> {
  // stdout is reserved for the task's output.
  if (tell.json !== true) say(firstLine(submitted, tell));
  const ended = await followTask(client, submitted.task.id);
  if (ended === undefined) return;
  if (tell.json === true) await print(asJson(ended));
  await finish(client, ended, tell);
}

async function wait(client: Client, submitted: SubmittedTask, tell: Tell): Promise<void> {
  const { task } = submitted;
  if (tell.json !== true) await print(`${firstLine(submitted, tell)}\n`);
  const seenAt = Date.now();
  const ended = isFinal(task.state)
    ? task
    : await waitForTask(client, task.id, () => false, { seenAt, progress: createProgress() });
  if (tell.json === true) await print(asJson(ended));
  else if (tell.quiet !== true && ended.state === "SUCCESS" && ended !== task) {
    await print(`${taskSentence(ended, Date.now())}\n`);
  }
  await finish(client, ended, tell);
}

/** The task's own failure decides the exit code, even if the download fails too. */
async function finish(client: Client, task: TaskView, tell: Tell): Promise<void> {
  // A task that never started has no results.
  if (tell.get !== undefined && task.startedAt !== null) {
    const { getResults } = await import("./get-results.ts");
    await getResults(client, task, tell.get, tell.quiet === true).catch((error: unknown) => {
      process.exitCode = reportFailure(error);
    });
  }
  reportEnd(task, tell["exit-code"] === true);
}

/** Skips the warnings if the task's status line already gives the reason. */
function tellWarnings({ task, warnings }: SubmittedTask): void {
  if (task.state === "WAITING" && task.reason !== null) return;
  for (const warning of warnings) say(`blanket: warning: ${warning}`);
}

export function asJson(value: unknown): string {
  return `${JSON.stringify(value, undefined, 2)}\n`;
}
