import { BlanketError } from "../../core/errors.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { EngineContext } from "../context.ts";
import { exportedTask } from "../query/export-tasks.ts";
import { createTaskPresenter } from "../query/task-view.ts";

/** Its progress is over. */
const noRuns = { progress: { get: () => undefined } };

/**
 * Saves a task that is about to leave. Its archive may take half of what is free: all else that the
 * node does needs room, too. @throws STORE_UNAVAILABLE
 */
export async function archiveTask(context: EngineContext, record: TaskRecord): Promise<void> {
  const { files, host } = context.ports;
  const { freeBytes, totalBytes } = host().disk;
  const bytes = await files.usedBytes(record.id);
  if (totalBytes > 0 && bytes > freeBytes / 2) {
    throw new BlanketError(
      "STORE_UNAVAILABLE",
      `its files take ${bytes} bytes, and ${freeBytes} are free; free some space.`,
      { bytes, freeBytes },
    );
  }
  await files.keep(exportedTask(context, createTaskPresenter(context, noRuns), record));
}

/**
 * Whether its type wants it kept, on the one node that has its files. What a user has removed is
 * not kept.
 */
export function isArchivedHere({ options }: EngineContext, record: TaskRecord): boolean {
  const { decided, removed, imported, origin } = record;
  if (decided.spec.retention?.keep !== "archive" || removed) return false;
  const owner = decided.value.phase === "CLOSED" ? decided.value.owner : undefined;
  return (imported?.node ?? owner ?? origin) === options.nodeId;
}
