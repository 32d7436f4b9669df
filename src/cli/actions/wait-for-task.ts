import { setTimeout as sleep } from "node:timers/promises";

import type { Client } from "../../client/client.ts";
import { lastPauseMs, type Waiting, pollTask } from "../../client/follow/wait.ts";
import type { LogOptions } from "../../client/log.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { goesOn } from "../connect/failures.ts";
import { createApprovalNotifier } from "../groups/approvals.ts";
import type { GroupLogOptions } from "../groups/logs.ts";
import { taskSentence } from "../present/sentence.ts";
import { shortId } from "../present/short-id.ts";
import { shellCode } from "../terminal/exit-code.ts";
import { createProgress, type Progress } from "../terminal/progress.ts";
import { reportFailure } from "../terminal/report-failure.ts";
import { interruptedExitCode, interruption, raiseInterrupt, say } from "../terminal/terminal.ts";
import { fetchHint } from "./fetch-hint.ts";
import { printOutput } from "./print-output.ts";
import { createTaskProgress, watchTaskProgress } from "./task-progress.ts";

const isInTask = () => Boolean(process.env["BLANKET_TASK_ID"]);

/** A command has one client, however many tasks it waits for. */
const warned = new WeakSet<Client>();

/** Leaves a probable deadlock in the log of the task that waits. */
function warnOfSubmitters(client: Client, { id, cause, reason }: TaskView): void {
  if (cause !== "held-by-submitters" || !isInTask() || warned.has(client)) return;
  warned.add(client);
  say(harmless(`blanket: warning: ${shortId(id)} is waiting: ${reason}`));
}

/** Otherwise a preempted task would look like one that hangs. */
function createPreemptionNotifier(progress?: Progress): (task: TaskView) => void {
  let told: number | undefined;
  return ({ id, attempts }) => {
    const last = attempts.at(-1);
    if (last === undefined || last.attempt === told) return;
    const isPreempted = last.cause === "preempted";
    if (!isPreempted && told === undefined) return;
    told = isPreempted ? last.attempt : undefined;
    progress?.end();
    const news = isPreempted ? `was ${last.reason}` : `has started again on ${last.node}`;
    say(harmless(`${shortId(id)} ${news}`));
  };
}

/** Nobody should wait two days for a result that is already known. */
function createFailureNotifier(progress?: Progress): (task: TaskView) => void {
  let told: number | undefined;
  return ({ id, attempt, cause, reason }) => {
    if (cause !== "command-failed" || attempt === told) return;
    told = attempt;
    progress?.end();
    say(harmless(`blanket: ${shortId(id)} still runs, but ${reason}`));
  };
}

/** Like `pollTask`, and shows progress and the steps that wait for approval. */
export async function waitForTask(
  client: Client,
  id: string,
  isThere: ((task: TaskView) => boolean) | undefined,
  { progress, ...waiting }: Waiting & { readonly progress?: Progress | undefined } = {},
): Promise<TaskView> {
  const tellApprovals = createApprovalNotifier(client, () => progress?.end());
  const tellPreemption = createPreemptionNotifier(progress);
  const tellFailure = createFailureNotifier(progress);
  const tellProgress = progress && createTaskProgress(client, progress);
  let seen = waiting.seenAt === undefined ? undefined : id;
  async function until(task: TaskView): Promise<boolean> {
    seen = task.id;
    if (isThere?.(task)) return true;
    warnOfSubmitters(client, task);
    tellPreemption(task);
    tellFailure(task);
    await tellApprovals(task);
    await tellProgress?.(task);
    return false;
  }
  // A step of a group may ask for approval at any time.
  const needsPolling = ({ group }: TaskView) => Boolean(isThere ?? group ?? progress?.isShown);
  try {
    return await pollTask(client, id, { ...waiting, until, needsPolling });
  } catch (error) {
    throw seen === undefined ? error : goesOn(error, seen, "wait");
  } finally {
    progress?.end();
  }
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
      void watchReasons(client, id, AbortSignal.any([signal, ended.signal]));
      await printGroupLogs(client, task, { ...options, following: signal });
      return await client.task(id);
    }
    void watchReasons(client, id, AbortSignal.any([signal, ended.signal]), progress);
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
    sayNotCancelled(id);
    process.exitCode = interruptedExitCode;
    return undefined;
  } finally {
    ended.abort();
    progress.end();
  }
}

function sayNotCancelled(id: string): void {
  const short = shortId(id);
  say(
    `${short} was not cancelled; follow it with \`blanket logs -f ${short}\` or stop it with \`blanket cancel ${short}\`.`,
  );
}

/** For an interrupted command. `directory` is that of `--get`, if it has one. */
export function sayNotSaved(id: string, directory: string | undefined): void {
  if (directory === undefined) return;
  say(
    `nothing was saved to ${harmless(directory)}; download the results to a new directory with \`blanket get ${shortId(id)}\`.`,
  );
}

/** Runs `wait`. On a terminal, Ctrl-C meanwhile says that the task goes on. */
export async function whileWaiting<T>(
  id: string,
  wait: (progress: Progress) => Promise<T>,
  directory?: string,
): Promise<T> {
  const progress = createProgress();
  function leave(): void {
    progress.end();
    sayNotCancelled(id);
    sayNotSaved(id, directory);
    // A shell stops its script only if the command dies of the signal.
    raiseInterrupt();
  }
  if (process.stderr.isTTY) process.once("SIGINT", leave);
  try {
    return await wait(progress);
  } finally {
    process.off("SIGINT", leave);
  }
}

/** Never rejects, because the caller also follows the task and reports any error. */
async function watchReasons(
  client: Client,
  id: string,
  signal: AbortSignal,
  progress?: Progress,
): Promise<void> {
  const tellPreemption = createPreemptionNotifier(progress);
  const tellFailure = createFailureNotifier(progress);
  const tellApprovals = createApprovalNotifier(client);
  while (await sleep(lastPauseMs, true, { signal }).catch(() => false)) {
    const task = await client.task(id).catch(() => undefined);
    if (task !== undefined) {
      warnOfSubmitters(client, task);
      tellPreemption(task);
      tellFailure(task);
      await tellApprovals(task);
    }
  }
}

/** Fails the command if the task failed. With `pass`, uses the task's own exit code. */
export async function reportEnd(client: Client, task: TaskView, pass: boolean): Promise<void> {
  if (task.state === "SUCCESS") return;
  const short = shortId(task.id);
  const logs = `blanket logs ${short}${task.group?.failed ? " --failed" : ""}`;
  const log = task.startedAt === null ? "" : `; see its output with \`${logs}\``;
  // A reason may be a full sentence.
  const sentence = taskSentence(task, Date.now()).replace(/\.$/, "");
  const code = reportFailure(
    new BlanketError("TASK_FAILED", `${sentence}${log}.`, { id: task.id }),
  );
  const hint = await fetchHint(client, task);
  if (hint !== undefined) say(`${hint}.`);
  process.exitCode = (pass && shellCode(task)) || code;
}
