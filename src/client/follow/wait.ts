import { BlanketError } from "../../core/errors.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { Api } from "../api/call.ts";
import { hasCode } from "../failures.ts";
import { policies, until } from "../retry.ts";

/** The poll interval starts short and backs off, because most awaited tasks are short. */
const firstPauseMs = 4;
export const lastPauseMs = 1_000;

/** As long as the silence in an event stream, which proxies must already allow. */
const longPollMsMax = 15_000;
/** Each takes a connection. Over ssh a client has six, and its other requests need some. */
const longPollsMax = 4;

export interface WaitSource {
  task(id: string): Promise<TaskView>;
  /** Gets the task when it has ended, or after at most `waitMs`. Undefined if it cannot wait. */
  longPoll?(id: string, waitMs: number, signal?: AbortSignal): Promise<TaskView | undefined>;
}

/** One for each client, whose idle timeout is `timeoutMs`. */
export function createLongPoll(api: Api, timeoutMs = 0): Required<WaitSource>["longPoll"] {
  const waitMsMax = Math.min(longPollMsMax, timeoutMs / 2 || Infinity);
  let open = 0;
  return async (id, waitMs, signal) => {
    if (open >= longPollsMax || waitMs <= 0) return undefined;
    const wait = `${Math.ceil(Math.min(waitMs, waitMsMax))}ms`;
    open += 1;
    try {
      return await api("GET /task/:id", { id, wait }, undefined, { signal });
    } catch (error) {
      if (!hasCode(error, "STREAMS_TOO_MANY")) throw error;
      return undefined;
    } finally {
      open -= 1;
    }
  };
}

export interface WaitOptions {
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Is called after each poll of a task that has not ended. True ends the wait. */
  readonly until?: (task: TaskView) => boolean | Promise<boolean>;
}

export interface Waiting extends WaitOptions {
  /** When the node last responded. */
  readonly seenAt?: number;
  /** The task in that response. It saves the request before the first long poll. */
  readonly seen?: TaskView;
  /** Minimum poll interval, to limit the request rate when waiting for many tasks. */
  readonly pauseMsMin?: number;
  /** False if only the end of this task matters. By default, true if there is an `until`. */
  readonly needsPolling?: (task: TaskView) => boolean;
}

/**
 * Waits until a task ends. Tolerates a short outage if the node has responded before. Otherwise
 * an unreachable node fails immediately.
 * @throws WAIT_TIMEOUT after `timeoutMs`
 */
export async function pollTask(
  client: WaitSource,
  id: string,
  waiting: Waiting,
): Promise<TaskView> {
  const { timeoutMs = Infinity, pauseMsMin = 0, signal, seen } = waiting;
  const { needsPolling = () => waiting.until !== undefined } = waiting;
  const { isTransient, patienceMs } = policies.request;
  const deadline = Date.now() + timeoutMs;
  let seenAt = waiting.seenAt ?? -Infinity;
  // A name may become ambiguous during the wait, so it is used only until the id is known.
  let known = id;
  let isLongPoll = seen !== undefined && !needsPolling(seen);
  let nextAt = 0;
  let intervalMs = firstPauseMs;
  function tolerate(error: BlanketError): undefined {
    if (!isTransient(error)) throw error;
    // Unless it hangs, the node was there until the long poll broke off.
    if (isLongPoll && error.details["reason"] !== "TIMEOUT") seenAt = Date.now();
    if (Date.now() - seenAt >= patienceMs) throw error;
  }
  async function ask(): Promise<TaskView> {
    const held = isLongPoll && (await client.longPoll?.(known, deadline - Date.now(), signal));
    return held || client.task(known);
  }
  async function check(): Promise<TaskView | undefined> {
    // The interval counts from the request, so only a long poll that returns early needs a pause.
    nextAt = Date.now() + Math.max(intervalMs, pauseMsMin);
    intervalMs = Math.min(intervalMs * 1.5, lastPauseMs);
    const task = await ask().catch(tolerate);
    isLongPoll = task !== undefined && !needsPolling(task);
    if (task === undefined) return undefined;
    known = task.id;
    seenAt = Date.now();
    return isFinal(task.state) || (await waiting.until?.(task)) ? task : undefined;
  }
  if (seen !== undefined && (await waiting.until?.(seen))) return seen;
  const pauseMs = () => Math.max(nextAt - Date.now(), 0);
  const task = await until(check, { timeoutMs, signal, pauseMs });
  if (task === undefined) throw waitTimeout(known);
  return task;
}

function waitTimeout(id: string): BlanketError {
  const short = id.slice(0, shortIdDigits);
  return new BlanketError(
    "WAIT_TIMEOUT",
    `timed out waiting for ${short}; run \`blanket wait ${short}\` to keep waiting.`,
    { id },
  );
}
