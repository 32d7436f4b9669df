import { setTimeout as sleep } from "node:timers/promises";

import type { Client } from "../../client/client.ts";
import { isOutage } from "../../client/failures.ts";
import { BlanketError, errorKinds } from "../../core/errors.ts";
import type { OpenFrame } from "../../core/stream/frames.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { shortId } from "../present/short-id.ts";
import { type Console, createConsole, hasTerminal, ownTerminal } from "./console.ts";
import { note } from "./notices.ts";
import { createWaitReport } from "./waiting.ts";

interface Attaching {
  readonly signal: AbortSignal;
  /** The caller has just submitted the task. */
  readonly isOwn?: boolean;
  readonly environment?: OpenFrame["environment"];
}

export type Outcome =
  | { readonly kind: "ended"; readonly task: TaskView }
  /** The caller has detached, or the signal has aborted. */
  | { readonly kind: "left"; readonly hasStarted: boolean };

/** What has been received from one attempt. */
interface Position {
  attempt: number;
  offset?: number | undefined;
  isLost: boolean;
  isOver: boolean;
}

const pauseMs = { first: 10, max: 500 };

/**
 * Connects the caller to a task until that ends or the caller leaves. A terminal is attached again
 * for as long as it takes.
 */
export async function attachTo(
  client: Client,
  first: TaskView,
  attaching: Attaching,
): Promise<Outcome> {
  const endOfFile = { kind: "data", bytes: Uint8Array.of(4) } as const;
  const atEnd = first.tty && attaching.isOwn ? endOfFile : ({ kind: "end" } as const);
  const local = createConsole({ isTerminal: first.tty, atEnd });
  const signal = AbortSignal.any([attaching.signal, local.left]);
  try {
    local.readKeys();
    const outcome = await follow(client, first, local, { ...attaching, signal });
    const { reason } = local.left;
    if (outcome.kind === "left" && reason instanceof BlanketError) throw reason;
    return outcome;
  } finally {
    local.close();
  }
}

async function follow(
  client: Client,
  first: TaskView,
  local: Console,
  attaching: Attaching,
): Promise<Outcome> {
  const { signal, isOwn = false } = attaching;
  const report = createWaitReport(client, first, isOwn);
  let task = first;
  let at: Position = { attempt: 0, isLost: false, isOver: false };
  try {
    for (let pause = pauseMs.first; !signal.aborted && !isFinal(task.state);) {
      if (task.attempt > at.attempt) at = { attempt: task.attempt, isLost: false, isOver: false };
      if (!at.isLost) await unlessLeft(report.tell(task), signal);
      try {
        if (isClaimed(task) && !at.isOver) {
          await relay(client, task, local, at, attaching);
          pause = pauseMs.first;
        }
      } catch (error) {
        if (!signal.aborted) noteBreak(error, task, at);
      }
      await sleep(pause, undefined, { signal }).catch(() => undefined);
      pause = Math.min(1.5 * pause, pauseMs.max);
      task = await lookAgain(client, task, signal);
    }
  } finally {
    report.end();
  }
  if (!isFinal(task.state))
    return { kind: "left", hasStarted: at.offset !== undefined || task.startedAt !== null };
  if (at.isLost) note("the task ended meanwhile; `blanket logs` has its last output");
  return { kind: "ended", task };
}

function isClaimed({ state }: TaskView): boolean {
  return state === "CLAIMED" || state === "RUNNING" || state === "HELD";
}

async function lookAgain(client: Client, task: TaskView, signal: AbortSignal): Promise<TaskView> {
  if (signal.aborted) return task;
  try {
    return (await unlessLeft(client.task(task.id), signal)) ?? task;
  } catch (error) {
    if (isPassing(error)) return task;
    throw error;
  }
}

/** A request that hangs must not keep the user from detaching. */
function unlessLeft<T>(work: Promise<T>, signal: AbortSignal): Promise<T | undefined> {
  const { promise, resolve, reject } = Promise.withResolvers<T | undefined>();
  const leave = (): void => resolve(undefined);
  signal.addEventListener("abort", leave);
  work.then(resolve, reject);
  return promise.finally(() => signal.removeEventListener("abort", leave));
}

/** Rethrows the error unless attaching again can help. Pipes would have lost some bytes. */
function noteBreak(error: unknown, task: TaskView, at: Position): void {
  if (!isPassing(error)) throw error;
  if (at.offset === undefined || at.isLost) return;
  if (!task.tty) {
    const isSilence = error.details["reason"] === "TIMEOUT";
    const what = isSilence ? "was silent for too long" : "broke off";
    const message = `the connection to ${shortId(task.id)} ${what}, which stops it; run the command again.`;
    throw new BlanketError("NODE_UNREACHABLE", message, { id: task.id }, error);
  }
  at.isLost = true;
  note("the connection broke off; attaching again");
}

function isPassing(error: unknown): error is BlanketError {
  if (!(error instanceof BlanketError)) return false;
  const kind = errorKinds[error.code];
  return isOutage(error) || kind === "too-many" || error.code === "TRANSITION_ILLEGAL";
}

async function relay(
  client: Client,
  { id, tty }: TaskView,
  local: Console,
  at: Position,
  { signal, environment, isOwn = false }: Attaching,
): Promise<void> {
  const own = tty && hasTerminal() ? ownTerminal() : {};
  const open = { ...own, ...(environment && { environment }), offset: at.offset };
  const link = await client.openStream("attach", id, open, signal, { canResume: tty });
  try {
    for await (const frame of link.frames) {
      if ("bytes" in frame) {
        at.offset = (at.offset ?? 0) + frame.bytes.length;
        await local.show(frame);
      } else if (frame.kind === "ready") {
        const hasGap = at.offset !== undefined && frame.offset > at.offset;
        if (hasGap) note("skipped some output, which `blanket logs` has");
        local.connect(link);
        if (at.isLost || hasGap || (at.offset === undefined && !isOwn)) local.redraw();
        [at.offset, at.isLost] = [frame.offset, false];
      }
    }
    at.isOver = true;
  } finally {
    local.connect(undefined);
  }
}
