import { BlanketError } from "../../core/errors.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import { exportedTask } from "../query/export-tasks.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { Replica } from "../replica/replica.ts";

interface ArchiveTaskDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
  readonly presenter: TaskPresenter;
}

/**
 * Saves a task that is about to leave. Its archive may take half of what is free: all else that the
 * node does needs room, too. @throws STORE_UNAVAILABLE
 */
export async function archiveTask(deps: ArchiveTaskDeps, record: TaskRecord): Promise<void> {
  const { files, host } = deps.ports;
  const { freeBytes, totalBytes } = host().disk;
  const bytes = await files.usedBytes(record.id);
  if (totalBytes > 0 && bytes > freeBytes / 2) {
    throw new BlanketError(
      "STORE_UNAVAILABLE",
      `its files take ${bytes} bytes, and ${freeBytes} are free; free some space.`,
      { bytes, freeBytes },
    );
  }
  await files.keep(exportedTask(deps, record));
}

/**
 * Whether its type wants it kept, on the one node that has its files. What a user has removed is
 * not kept.
 */
export function isArchivedHere({ options }: ArchiveTaskDeps, record: TaskRecord): boolean {
  const { decided, removed, imported, origin } = record;
  if (decided.spec.retention?.keep !== "archive" || removed) return false;
  const owner = decided.value.phase === "CLOSED" ? decided.value.owner : undefined;
  return (imported?.node ?? owner ?? origin) === options.nodeId;
}
