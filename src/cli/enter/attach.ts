import { setTimeout as sleep } from "node:timers/promises";

import type { Client } from "../../client/client.ts";
import { isOutage } from "../../client/failures.ts";
import { BlanketError, errorKinds } from "../../core/errors.ts";
import type { OpenFrame } from "../../core/stream/frames.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { createTaskProgress } from "../actions/task-progress.ts";
import { shortId } from "../present/short-id.ts";
import { createProgress } from "../terminal/progress.ts";
import { type Console, createConsole, hasTerminal, ownTerminal } from "./console.ts";

interface Attaching {
  readonly signal: AbortSignal;
  /** The caller has just submitted the task. */
  readonly isOwn?: boolean;
  readonly environment?: OpenFrame["environment"];
}

/** What has been received from one attempt. */
interface Position {
  attempt: number;
  offset?: number | undefined;
  isLost: boolean;
  isOver: boolean;
}

const pauseMs = { first: 10, max: 500 };

/**
 * Connects the caller to a task until that ends, and returns it. Returns undefined if the caller
 * detaches, or if `signal` aborts. A terminal is attached again for as long as it takes.
 */
export async function attachTo(
  client: Client,
  first: TaskView,
  attaching: Attaching,
): Promise<TaskView | undefined> {
  const endOfFile = { kind: "data", bytes: Uint8Array.of(4) } as const;
  const atEnd = first.tty && attaching.isOwn ? endOfFile : ({ kind: "end" } as const);
  const local = createConsole({ isTerminal: first.tty, atEnd });
  const signal = AbortSignal.any([attaching.signal, local.left]);
  try {
    const task = await follow(client, first, local, { ...attaching, signal });
    if (task === undefined && local.left.reason instanceof BlanketError) throw local.left.reason;
    return task;
  } finally {
    local.close();
  }
}

async function follow(client: Client, first: TaskView, local: Console, attaching: Attaching) {
  const { signal } = attaching;
  const progress = createProgress();
  const tell = first.here ? undefined : createTaskProgress(client, progress);
  let at: Position = { attempt: 0, isLost: false, isOver: false };
  for (let task = first, pause = pauseMs.first; !signal.aborted;) {
    if (isFinal(task.state)) {
      if (at.isLost) local.note("the task ended meanwhile; `blanket logs` has its last output");
      return task;
    }
    try {
      if (task.attempt > at.attempt) at = { attempt: task.attempt, isLost: false, isOver: false };
      if (isClaimed(task) && !at.isOver) {
        progress.end();
        await relay(client, task, local, at, attaching);
        pause = pauseMs.first;
      } else if (at.attempt === 0) await tell?.(task);
    } catch (error) {
      if (!signal.aborted) noteBreak(error, task, local, at);
    }
    await sleep(pause, undefined, { signal }).catch(() => undefined);
    pause = Math.min(1.5 * pause, pauseMs.max);
    task = await lookAgain(client, task, signal);
  }
  progress.end();
  return undefined;
}

function isClaimed({ state }: TaskView): boolean {
  return state === "CLAIMED" || state === "RUNNING" || state === "HELD";
}

/** A node that hangs must not keep the user from detaching. */
async function lookAgain(client: Client, task: TaskView, signal: AbortSignal): Promise<TaskView> {
  const { promise, resolve, reject } = Promise.withResolvers<TaskView>();
  const keep = (): void => resolve(task);
  if (signal.aborted) return task;
  signal.addEventListener("abort", keep);
  client.task(task.id).then(resolve, (error) => (isPassing(error) ? keep() : reject(error)));
  return promise.finally(() => signal.removeEventListener("abort", keep));
}

/** Rethrows the error unless attaching again can help. Pipes would have lost some bytes. */
function noteBreak(error: unknown, task: TaskView, local: Console, at: Position): void {
  if (!isPassing(error)) throw error;
  if (at.offset === undefined || at.isLost) return;
  if (!task.tty) {
    const message = `the connection to ${shortId(task.id)} broke off, which stops it; run the command again.`;
    throw new BlanketError("NODE_UNREACHABLE", message, { id: task.id }, error);
  }
  at.isLost = true;
  local.note("the connection broke off; attaching again");
}

function isPassing(error: unknown): boolean {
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
  const link = await client.openStream("attach", id, open, signal);
  try {
    for await (const frame of link.frames) {
      if ("bytes" in frame) {
        at.offset = (at.offset ?? 0) + frame.bytes.length;
        await local.show(frame);
      } else if (frame.kind === "ready") {
        const hasGap = at.offset !== undefined && frame.offset > at.offset;
        if (hasGap) local.note("skipped some output, which `blanket logs` has");
        local.connect(link);
        if (at.isLost || hasGap || (at.offset === undefined && !isOwn)) void local.redraw();
        [at.offset, at.isLost] = [frame.offset, false];
      }
    }
    at.isOver = true;
  } finally {
    local.connect(undefined);
  }
}
