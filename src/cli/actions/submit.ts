import type { Client } from "../../client/client.ts";
import { checkExclude } from "../../client/files/exclude.ts";
import type { UploadFile } from "../../client/multipart.ts";
import { type NewTask, type SubmittedTask, withKey } from "../../client/submit.ts";
import { uploadingAgain } from "../../client/uploads/with-uploads.ts";
import { warningsBeside } from "../../core/placement/voter-warning.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { FlagTable, GivenFlags } from "../flags/flag-table.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import type { EachFile } from "../groups/each-file.ts";
import { sayFailures } from "../groups/failures.ts";
import type { GroupFlags } from "../groups/flags.ts";
import { packHint } from "../groups/pack-hint.ts";
import { submittedSentence, taskSentence } from "../present/sentence.ts";
import type { Origins } from "../results/origins.ts";
import { reportFailure } from "../terminal/report-failure.ts";
import { endWithoutReaders, print, say } from "../terminal/terminal.ts";
import { resolveId } from "./task-ids.ts";
import { followTask, sayNotSaved, reportEnd, waitForTask, whileWaiting } from "./wait-for-task.ts";
import { checkUploads, readGitignore, type UploadFlags, withUploads } from "./with-uploads.ts";

/** Output flags shared by `run` and `submit`. */
export const reportFlags = {
  wait: {
    kind: "switch",
    summary:
      "Wait for the task to end. Exit with code 1 unless it succeeds; for a group, unless all of it does.",
  },
  follow: {
    kind: "switch",
    summary:
      "Like --wait, and also stream the task's stdout and stderr, or those of a group's members in order.",
  },
  get: {
    kind: "text",
    value: "DIR",
    summary:
      "Like --wait, and then download the task's directory to DIR, also if the task fails. A group gets a folder for each member. A replaced file is kept as NAME.~N~, unless it is an earlier result of `--get .`. Your edits to inputs are never undone. Exit with code 1 if a result is left out or saved under another name.",
  },
  changed: {
    kind: "switch",
    summary: "With --get, download only the files that the task created or changed.",
  },
  exclude: {
    kind: "texts",
    value: "PATTERN",
    summary:
      "With --get, do not download the files and directories that match, such as .venv or '*.ckpt'. Repeatable.",
  },
  "exit-code": {
    kind: "switch",
    summary:
      "With --wait, --follow or --get, exit with the task's exit code, or 128 plus the signal number. A group exits with 0 or 1.",
  },
  quiet: { kind: "switch", char: "q", summary: "Print only the task id." },
} as const satisfies FlagTable;

type Tell = GivenFlags<typeof reportFlags> & {
  readonly json?: boolean | undefined;
  readonly origins?: () => Origins;
};

interface AttachFlags {
  readonly interactive?: boolean | undefined;
  readonly here?: boolean | undefined;
}

/** `read` is the file of `--each`, if the caller has read it. */
export async function submitAndReport(
  client: Client,
  given: NewTask,
  flags: Tell & UploadFlags & GroupFlags & AttachFlags,
  read?: EachFile,
): Promise<void> {
  await checkReportFlags(flags);
  const { type, environment } = given;
  await checkUploads(client, async () => ({ type, environment, files: [] }), flags);
  const watched =
    flags.get !== undefined &&
    (await import("../results/origins.ts")).watchUploads(flags.get, readGitignore(flags));
  const tell = { ...flags, ...watched };
  // The key must stay the same if the uploads are sent again.
  const task = withKey(await withLastResolved(client, given), client);
  const submit = (whole: NewTask, extra: readonly UploadFile[]) =>
    withUploads(tell, (files, options) => client.submit(whole, files, options), extra);
  if (flags.interactive ?? flags.here) {
    const { runAttached } = await import("../enter/run-attached.ts");
    return runAttached(client, flags, {
      submit: (fields) => submit({ ...fields, ...task }, []),
      warn: tellWarnings,
      download: (ended) => download(client, ended, tell),
    });
  }
  await reportSubmitted(client, await withItems(client, task, tell, submit, read), tell);
}

/** Calls `submit` with the items of `--each` added to the task, and with their file. */
export async function withItems<T>(
  client: Client,
  task: NewTask,
  flags: UploadFlags & GroupFlags,
  submit: (whole: NewTask, extra: readonly UploadFile[]) => Promise<T>,
  read?: EachFile,
): Promise<T> {
  if (flags.each === undefined) return submit(task, []);
  const { readEachFile, withEachFile } = await import("../groups/each-file.ts");
  const each = read ?? (await readEachFile(client, task, flags.each, flags));
  const send = () =>
    withEachFile(client, each, flags, (items, file) =>
      submit({ ...task, array: { ...task.array, ...items } }, [file]),
    );
  // stdin can be read only once.
  return flags.stdin ? send() : uploadingAgain(client, send);
}

/** The node resolves prefixes, names and keys in dependencies, but does not know `last`. */
export async function withLastResolved<T extends Partial<NewTask>>(
  client: Client,
  task: T,
): Promise<T> {
  const fields = (["after", "afterAny", "afterFailure"] as const).filter((field) =>
    task[field]?.includes("last"),
  );
  if (fields.length === 0) return task;
  const id = await resolveId(client, "last");
  const resolved = fields.map((field) => [
    field,
    task[field]?.map((word) => (word === "last" ? id : word)),
  ]);
  return { ...task, ...Object.fromEntries(resolved) };
}

/** Call this before the task is submitted. @throws COMMAND_INVALID */
export async function checkReportFlags(tell: Tell): Promise<void> {
  if (tell.get === undefined) refuseFlags(tell, ["changed", "exclude"], "requires --get");
  checkExclude(tell.exclude);
  if (tell.get !== undefined) (await import("./get-results.ts")).checkResultDirectory(tell.get);
  else if (tell.wait !== true && tell.follow !== true) {
    refuseFlags(tell, ["exit-code"], "requires --wait, --follow or --get");
  }
}

export async function reportSubmitted(
  client: Client,
  submitted: SubmittedTask,
  tell: Tell & UploadFlags,
): Promise<void> {
  tellWarnings(submitted, true);
  if (tell.follow === true) await follow(client, submitted, tell);
  else if (tell.wait === true || tell.get !== undefined) await wait(client, submitted, tell);
  else if (tell.json === true)
    await print(asJson({ ...submitted.task, warnings: submitted.warnings }));
  else await print(`${firstLine(submitted, tell)}\n`);
}

function firstLine({ task, created }: SubmittedTask, tell: Tell): string {
  if (tell.quiet === true) return task.id;
  // A wait gives this reason as a warning.
  const isWarned = task.cause === "held-by-submitters" && (tell.wait || tell.follow || tell.get);
  return submittedSentence(isWarned ? { ...task, reason: null } : task, created, Date.now());
}

async function follow(client: Client, submitted: SubmittedTask, tell: Tell): Promise<void> {
  if (tell.get === undefined && tell["exit-code"] !== true) endWithoutReaders();
  // stdout is reserved for the task's output.
  if (tell.json !== true) say(firstLine(submitted, tell));
  await followToEnd(client, submitted.task, tell);
}

/** Prints a task's output until it ends, and then reports how it ended. */
export async function followToEnd(client: Client, task: TaskView, tell: Tell): Promise<void> {
  const ended = await followTask(client, task);
  if (ended === undefined) return sayNotSaved(task.id, tell.get);
  if (tell.json === true) await print(asJson(ended));
  else if (ended.group && ended.state === "SUCCESS" && tell.quiet !== true)
    say(taskSentence(ended, Date.now()));
  await finish(client, ended, tell);
}

async function wait(client: Client, submitted: SubmittedTask, tell: Tell): Promise<void> {
  const { task } = submitted;
  const ended = await whileWaiting(
    task.id,
    async (progress) => {
      if (tell.json !== true) await print(`${firstLine(submitted, tell)}\n`);
      if (isFinal(task.state)) return task;
      return waitForTask(client, task.id, undefined, { seenAt: Date.now(), seen: task, progress });
    },
    tell.get,
  );
  if (tell.json === true) await print(asJson(ended));
  else if (tell.quiet !== true && ended.state === "SUCCESS" && ended !== task) {
    await print(`${taskSentence(ended, Date.now())}\n`);
  }
  await finish(client, ended, tell);
}

/** The task's own failure decides the exit code, even if the download fails too. */
async function finish(client: Client, task: TaskView, tell: Tell): Promise<void> {
  await download(client, task, tell);
  await reportEnd(client, task, tell["exit-code"] === true);
  if (task.state !== "SUCCESS") await sayFailures(client, task);
  const hint = tell.quiet === true || tell.json === true ? undefined : await packHint(client, task);
  if (hint !== undefined) say(hint);
}

async function download(client: Client, task: TaskView, tell: Tell): Promise<void> {
  // A task that never started has no results.
  if (tell.get === undefined || task.startedAt === null) return;
  const { getResults } = await import("./get-results.ts");
  await getResults(client, task, tell.get, tell).catch((error: unknown) => {
    process.exitCode = reportFailure(error);
  });
}

/** `isExplained` means that the caller is also told why the task waits. */
function tellWarnings({ task, warnings }: SubmittedTask, isExplained: boolean): void {
  const shown = isExplained ? warningsBeside(task, warnings) : warnings;
  for (const warning of shown) say(`blanket: warning: ${warning}`);
}

export function asJson(value: unknown): string {
  return `${JSON.stringify(value, undefined, 2)}\n`;
}
