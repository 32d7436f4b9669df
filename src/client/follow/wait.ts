import { setTimeout as sleep } from "node:timers/promises";

import { BlanketError } from "../../core/errors.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { isFinal } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { mayPass } from "../failures.ts";
import type { MemberSource } from "./members.ts";

/** The poll interval starts short and backs off, because most awaited tasks are short. */
const firstPauseMs = 4;
export const lastPauseMs = 1_000;

/** How long the node may be unreachable during a wait. Long enough for a restart. */
const absenceMsMax = 30_000;

export interface WaitOptions {
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Is called after each poll of a task that has not ended. True ends the wait. */
  readonly until?: (task: TaskView) => boolean | Promise<boolean>;
}

export interface Waiting extends WaitOptions {
  /** When the node last responded. */
  readonly seenAt?: number;
  /** Minimum poll interval, to limit the request rate when waiting for many tasks. */
  readonly pauseMsMin?: number;
}

/**
 * Polls a task until it ends. Tolerates a short outage if the node has responded before. Otherwise
 * an unreachable node fails immediately.
 * @throws WAIT_TIMEOUT after `timeoutMs`
 */
export async function pollTask(
  client: Pick<MemberSource, "task">,
  id: string,
  { timeoutMs = Infinity, seenAt: seenBefore = -Infinity, pauseMsMin = 0, until, signal }: Waiting,
): Promise<TaskView> {
  const from = Date.now();
  let seenAt = seenBefore;
  // A name may become ambiguous during the wait, so it is used only until the id is known.
  let known = id;
  function tolerate(error: unknown): undefined {
    if (!mayPass(error) || Date.now() - seenAt >= absenceMsMax) throw error;
  }
  for (let pause = firstPauseMs; ; pause = Math.min(pause * 1.5, lastPauseMs)) {
    const task = await client.task(known).catch(tolerate);
    if (task !== undefined) {
      known = task.id;
      seenAt = Date.now();
      if (isFinal(task.state) || (await until?.(task))) return task;
    }
    const left = from + timeoutMs - Date.now();
    if (left <= 0) throw waitTimeout(known);
    await sleep(Math.min(Math.max(pause, pauseMsMin), left), undefined, { signal });
  }
}

function waitTimeout(id: string): BlanketError {
  const short = id.slice(0, shortIdDigits);
  return new BlanketError(
    "WAIT_TIMEOUT",
    `timed out waiting for ${short}; run \`blanket wait ${short}\` to keep waiting.`,
    { id },
  );
}
