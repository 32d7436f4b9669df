// Frees what the directory of an ended attempt has in common with later attempts.
// @see docs/protocol.md#copies-of-a-checkpoint

import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { SpareFiles } from "../../ports/files.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";

interface SpareFilesDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
}

/** Never rejects: a file that stays only takes space. */
export async function dropSpareFiles(
  { ports }: SpareFilesDeps,
  id: TaskId,
  attempt: number,
  spare: SpareFiles,
): Promise<void> {
  await ports.files.dropSpareFiles(id, attempt, spare).catch((error: unknown) => {
    const fields = { task: id, attempt, reason: errorMessage(error) };
    ports.log.warn("could not delete the checkpoint files of an earlier attempt", fields);
  });
}

/** The last attempt that has started, if it did so on this node. */
export function lastRunHere({ options }: SpareFilesDeps, record: TaskRecord): number | undefined {
  const [attempt, start] = Object.entries(record.started).at(-1) ?? [];
  return start?.node === options.nodeId ? Number(attempt) : undefined;
}

/**
 * Call this when another attempt follows the last one of `record`. Files that the attempt wrote to
 * its `checkpointPaths` stay unless it has saved them.
 */
export async function dropSavedFiles(deps: SpareFilesDeps, record: TaskRecord): Promise<void> {
  const { id, checkpoint, ended, decided } = record;
  const attempt = lastRunHere(deps, record);
  if (attempt === undefined || (checkpoint?.tree ?? checkpoint?.shared) === undefined) return;
  if (checkpoint?.unsaved) return;
  const hasEnded = attempt in ended || decided.value.phase === "CLOSED";
  const isSaved = !decided.spec.checkpointPaths || (checkpoint?.attempt === attempt && hasEnded);
  const savedIn = isSaved ? checkpoint?.tree?.sha256 : undefined;
  await dropSpareFiles(deps, id, attempt, { savedIn });
}
