import { setTimeout as sleep } from "node:timers/promises";

import type { Client } from "../../client/client.ts";
import { mayPass } from "../../client/failures.ts";
import type { LogOptions } from "../../client/log.ts";
import { BlanketError } from "../../core/errors.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { goesOn } from "../connect/failures.ts";
import { createApprovalNotifier } from "../groups/approvals.ts";
import type { GroupLogOptions } from "../groups/logs.ts";
import { failureHint } from "../present/failure-hint.ts";
import { taskSentence } from "../present/sentence.ts";
import { shortId } from "../present/short-id.ts";
import { shellCode } from "../terminal/exit-code.ts";
import { createProgress, type Progress } from "../terminal/progress.ts";
import { reportFailure } from "../terminal/report-failure.ts";
import { interruptedExitCode, interruption, say } from "../terminal/terminal.ts";
import { printOutput } from "./print-output.ts";
import { createTaskProgress, watchTaskProgress } from "./task-progress.ts";

/** The poll interval starts short and backs off, because most awaited tasks are short. */
const firstPauseMs = 20;
const lastPauseMs = 1_000;

/** How long the node may be unreachable during a wait. Long enough for a restart. */
const absenceMsMax = 30_000;

interface Waiting {
  readonly timeoutMs?: number | undefined;
  readonly seenAt?: number;
  /** Minimum poll interval, to limit the request rate when waiting for many tasks. */
  readonly pauseMsMin?: number;
  readonly progress?: Progress | undefined;
}

/**
 * Polls a task until `isThere` is true or the task ends. Tolerates a short outage if the node has
 * responded before (at `seenAt` or later). Otherwise an unreachable node fails immediately.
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
  // A name may become ambiguous during the wait, so it is used only until the id is known.
  let known = id;
  const tellApprovals = createApprovalNotifier(client, () => progress?.end());
  const tellProgress = progress && createTaskProgress(client, progress);
  for (let pause = firstPauseMs; ; pause = Math.min(pause * 1.5, lastPauseMs)) {
    const task = await lookAt(client, known, seenAt);
    if (task !== undefined) {
      known = task.id;
      seenAt = Date.now();
      if (isThere(task) || isFinal(task.state)) return task;
      await tellApprovals(task);
      await tellProgress?.(task);
    }
    const left = from + timeoutMs - Date.now();
    if (left <= 0) throw waitTimeout(known);
    await sleep(Math.min(Math.max(pause, pauseMsMin), left));
  }
}

/** Returns undefined during a short outage. */
async function lookAt(client: Client, id: string, seenAt: number): Promise<TaskView | undefined> {
  try {
    return await client.task(id);
  } catch (error) {
    if (mayPass(error) && Date.now() - seenAt < absenceMsMax) return undefined;
    throw seenAt === -Infinity ? error : goesOn(error, id, "wait");
  }
}

function waitTimeout(id: string): BlanketError {
  return new BlanketError(
    "WAIT_TIMEOUT",
    `timed out waiting for ${shortId(id)}; run \`blanket wait ${shortId(id)}\` to keep waiting.`,
    { id },
  );
}

/**
 * Prints a task's log, or those of a group's members, until it ends, then returns the task. Returns
 * undefined after Ctrl-C, which stops following but does not stop the task.
 */
export async function followTask(
  client: Client,
  task: TaskView | string,
  options: Pick<LogOptions, "stream" | "attempt" | "tail" | "onTailOnly"> &
    Pick<GroupLogOptions, "step" | "failed"> = { stream: "both" },
): Promise<TaskView | undefined> {
  const id = typeof task === "string" ? task : task.id;
  const signal = interruption();
  const progress = createProgress();
  const ended = new AbortController();
  try {
    if (typeof task !== "string" && task.group) {
      const { printGroupLogs } = await import("../groups/logs.ts");
      void watchApprovals(client, id, AbortSignal.any([signal, ended.signal]));
      await printGroupLogs(client, task, { ...options, following: signal });
      return await client.task(id);
    }
    void watchTaskProgress(client, id, progress, AbortSignal.any([signal, ended.signal]));
    const onAway = () => say(`blanket: waiting for ${shortId(id)}, whose node is unreachable.`);
    for await (const item of client.readOutput(id, { ...options, onAway, follow: true, signal })) {
      progress.end();
      await printOutput(item, options.stream);
    }
    return await client.task(id);
  } catch (error) {
    progress.end();
    if (!signal.aborted) throw goesOn(error, id, "logs -f");
    const short = shortId(id);
    say(
      `${short} was not cancelled; follow it with \`blanket logs -f ${short}\` or stop it with \`blanket cancel ${short}\`.`,
    );
    process.exitCode = interruptedExitCode;
    return undefined;
  } finally {
    ended.abort();
    progress.end();
  }
}

/** Never rejects, because the caller also follows the group and reports any error. */
async function watchApprovals(client: Client, id: string, signal: AbortSignal): Promise<void> {
  const tellApprovals = createApprovalNotifier(client);
  while (!signal.aborted) {
    await client.task(id).then(tellApprovals, () => undefined);
    await sleep(lastPauseMs, undefined, { signal }).catch(() => undefined);
  }
}

/** Fails the command if the task failed. With `pass`, uses the task's own exit code. */
export function reportEnd(task: TaskView, pass: boolean): void {
  if (task.state === "SUCCESS") return;
  const short = shortId(task.id);
  const logs = `blanket logs ${short}${task.group?.failed ? " --failed" : ""}`;
  const log = task.startedAt === null ? "" : `; see its output with \`${logs}\``;
  // A reason may be a full sentence.
  const sentence = taskSentence(task, Date.now()).replace(/\.$/, "");
  const code = reportFailure(
    new BlanketError("TASK_FAILED", `${sentence}${log}.`, { id: task.id }),
  );
  const hint = failureHint(task);
  if (hint !== undefined) say(`${hint}.`);
  process.exitCode = (pass && shellCode(task)) || code;
}
