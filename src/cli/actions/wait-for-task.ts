import { constants } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

import type { Client } from "../../client/client.ts";
import { mayPass } from "../../client/failures.ts";
import type { LogOptions } from "../../client/log.ts";
import { BlanketError } from "../../core/errors.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { taskSentence } from "../present/sentence.ts";
import { shortId } from "../present/short-id.ts";
import { createProgress, type Progress } from "../terminal/progress.ts";
import { reportFailure } from "../terminal/report-failure.ts";
import { interruption, print, say } from "../terminal/terminal.ts";
import { tellTaskProgress, watchTaskProgress } from "./task-progress.ts";

/** Pauses between looks: at first often, since most tasks that are waited for are short. */
const firstPauseMs = 20;
const lastPauseMs = 1_000;

/** How long a node may be away while its task is waited for: time enough for a restart. */
const absenceMsMax = 30_000;

interface Waiting {
  readonly timeoutMs?: number | undefined;
  readonly seenAt?: number;
  /** Between looks, where others are waited for beside it. */
  readonly pauseMsMin?: number;
  /** Where the task's own progress is shown meanwhile. */
  readonly progress?: Progress | undefined;
}

/**
 * Looks at a task until `isThere`, or until it has ended. A node that was seen (at `seenAt`, or
 * since) may be away for a while; one that was not is an error at once.
 * @throws WAIT_TIMEOUT after `timeoutMs`
 */
export async function waitForTask(
  client: Client,
  id: string,
  isThere: (task: TaskView) => boolean,
  waiting: Waiting = {},
): Promise<TaskView> {
  try {
    return await lookUntil(client, id, isThere, waiting);
  } finally {
    waiting.progress?.end();
  }
}

async function lookUntil(
  client: Client,
  id: string,
  isThere: (task: TaskView) => boolean,
  { timeoutMs = Infinity, seenAt: seenBefore = -Infinity, pauseMsMin = 0, progress }: Waiting,
): Promise<TaskView> {
  const from = Date.now();
  let seenAt = seenBefore;
  for (let pause = firstPauseMs; ; pause = Math.min(pause * 1.5, lastPauseMs)) {
    const task = await lookAt(client, id, seenAt);
    if (task !== undefined) {
      seenAt = Date.now();
      if (isThere(task) || isFinal(task.state)) return task;
      if (progress !== undefined) tellTaskProgress(progress, task);
    }
    const left = from + timeoutMs - Date.now();
    if (left <= 0) throw waitTimeout(task?.id ?? id);
    await sleep(Math.min(Math.max(pause, pauseMsMin), left));
  }
}

/** Undefined while the node is away for not too long after it was seen. */
async function lookAt(client: Client, id: string, seenAt: number): Promise<TaskView | undefined> {
  try {
    return await client.task(id);
  } catch (error) {
    if (mayPass(error) && Date.now() - seenAt < absenceMsMax) return undefined;
    throw error;
  }
}

function waitTimeout(id: string): BlanketError {
  return new BlanketError(
    "WAIT_TIMEOUT",
    `${shortId(id)} is not there within the time; \`blanket wait ${shortId(id)}\` waits on.`,
    { id },
  );
}

/**
 * Prints a task's log until the task has ended, and answers with the task as it is then; undefined
 * where Ctrl-C ended the watching and not the task.
 */
export async function followTask(
  client: Client,
  id: string,
  options: Pick<LogOptions, "stream" | "attempt"> = { stream: "both" },
): Promise<TaskView | undefined> {
  const signal = interruption();
  const progress = createProgress();
  const ended = new AbortController();
  void watchTaskProgress(client, id, progress, AbortSignal.any([signal, ended.signal]));
  try {
    for await (const item of client.followLog(id, { ...options, signal })) {
      progress.end();
      if (item.kind === "end") break;
      // Asked for alone, what goes to stderr is what the command is about.
      if (item.stream === "stdout" || options.stream === "stderr") await print(`${item.text}\n`);
      else process.stderr.write(`${item.text}\n`);
    }
  } catch (error) {
    progress.end();
    if (!signal.aborted) throw error;
    const short = shortId(id);
    say(
      `${short} goes on; \`blanket logs -f ${short}\` follows it, \`blanket cancel ${short}\` ends it.`,
    );
    process.exitCode = 130;
    return undefined;
  } finally {
    ended.abort();
    progress.end();
  }
  return client.task(id);
}

/** Makes a failed task a failed command. `pass` hands the task's own exit code on. */
export function reportEnd(task: TaskView, pass: boolean): void {
  if (task.state === "SUCCESS") return;
  const short = shortId(task.id);
  const log = task.startedAt === null ? "" : `; \`blanket logs ${short}\` shows its output`;
  const code = reportFailure(
    new BlanketError("TASK_FAILED", `${taskSentence(task, Date.now())}${log}.`, { id: task.id }),
  );
  process.exitCode = (pass ? ownCode(task) : undefined) ?? code;
}

/** As a shell would have it: a signal is 128 and its number. */
function ownCode({ exitCode, signal }: TaskView): number | undefined {
  if (signal === null) return exitCode || undefined;
  const number = Object.entries(constants.signals).find(([name]) => name === signal)?.[1];
  return number === undefined ? undefined : 128 + number;
}
