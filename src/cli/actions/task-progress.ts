import { setTimeout as sleep } from "node:timers/promises";

import type { Client } from "../../client/client.ts";
import { largeBlobs } from "../../core/output/large-files.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { progressBar } from "../present/progress-bar.ts";
import type { Progress } from "../terminal/progress.ts";
import { createMeter } from "./transfer-progress.ts";

const lookEveryMs = 1_000;

/**
 * Returns a function that shows the transfer of a task's files, the status of its job, or a
 * progress bar if the task has reported progress.
 */
export function createTaskProgress(
  client: Client,
  progress: Progress,
): (task: TaskView) => Promise<void> {
  let show: ((bytes: number) => void) | undefined;
  return async (task) => {
    const mayFetch =
      progress.isShown && task.state === "CLAIMED" && largeBlobs(task.files).length > 0;
    const { transfer } = (mayFetch && (await client.why(task.id).catch(() => undefined))) || {};
    if (transfer !== undefined) {
      show ??= createMeter(progress, "fetching its files", transfer.totalBytes);
      return show(transfer.receivedBytes);
    }
    const line = task.job?.status ? harmless(task.job.status) : progressBar(task);
    if (line !== undefined) progress.tell(line);
    else if (task.job || show) progress.end();
  };
}

/** Polls the task's progress until the signal aborts. Never rejects. */
export async function watchTaskProgress(
  client: Client,
  id: string,
  progress: Progress,
  signal: AbortSignal,
): Promise<void> {
  const tell = createTaskProgress(client, progress);
  while (progress.isShown && !signal.aborted) {
    // The caller also follows the task, and reports any error.
    const task = await client.task(id).catch(() => undefined);
    if (task !== undefined && !signal.aborted) await tell(task);
    await sleep(lookEveryMs, undefined, { signal }).catch(() => undefined);
  }
}
