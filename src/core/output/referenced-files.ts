import type { TaskRecord } from "../record/record.ts";
import type { Outcome } from "../register/value.ts";
import { checkpointFiles, keptCheckpointFiles } from "../spec/checkpoint.ts";
import type { FileReference } from "../spec/file-reference.ts";
import { finalOutcome } from "../task/late-outcome.ts";

/** The packed outputs of a task that has ended, including those of a late outcome. */
export function outputsOf(record: TaskRecord): Outcome["outputs"] {
  return finalOutcome(record)?.outputs;
}

/**
 * The blobs that must be kept as long as the record is: its uploads, its outputs, the checkpoint
 * that an attempt, a cleanup or a retry may need, a group's renumberings, and the inputs of the
 * members that it is about to create. Lists are not expanded.
 */
export function referencedFiles(record: TaskRecord): readonly FileReference[] {
  const { progress } = record.decided.spec;
  const files = withCheckpoint(record);
  const outputs = outputsOf(record);
  const launches = progress?.outbox?.launches;
  const results = finalOutcome(record)?.pack?.results;
  if ((outputs ?? results ?? launches ?? progress?.renumberings) === undefined) return files;
  return [
    ...files,
    ...(outputs === undefined ? [] : [{ path: "outputs", ...outputs }]),
    ...(results === undefined ? [] : [{ path: "results", ...results }]),
    ...(progress?.renumberings ? [progress.renumberings] : []),
    ...(launches ?? []).flatMap(({ inputs = [] }) => inputs),
  ];
}

function withCheckpoint(record: TaskRecord): readonly FileReference[] {
  const { value, spec } = record.decided;
  const spent = spentByCleanup(record);
  const uploads = spent.length > 0 ? spec.files.slice(0, -spent.length) : spec.files;
  const files = record.checkpoint ? [...uploads, ...neededCheckpointFiles(record)] : uploads;
  const cleanup = value.phase === "CLOSED" ? value.cleanup : undefined;
  return cleanup ? [...files, ...checkpointFiles(cleanup.checkpoint)] : files;
}

/** The next try of a gang takes the shared files from rank 0, and the others from this member. */
function neededCheckpointFiles(record: TaskRecord): readonly FileReference[] {
  const { checkpoint, isReplaced, decided } = record;
  if (checkpoint === undefined || isReplaced) return [];
  const { shared: _shared, ...own } = checkpoint;
  return keptCheckpointFiles(decided.value.phase === "CLOSED" ? own : checkpoint);
}

/**
 * The checkpoint that a cleanup was given, once it has succeeded. It is the last of its files, or
 * in a gang the last two. An upload that looks the same is kept by the task that it cleaned up.
 */
export function spentByCleanup(record: TaskRecord): readonly FileReference[] {
  const { cleanupOf, inherited, files } = record.decided.spec;
  if (cleanupOf === undefined || inherited?.["BLANKET_CHECKPOINT"] === undefined) return [];
  if (finalOutcome(record)?.kind !== "success") return [];
  const first = files.findLastIndex(({ path, unpack }) => path !== "." || !unpack) + 1;
  return files.slice(first).slice(-2);
}

/** The hashes of the checkpoints that `before` needed, and `record` does not. */
export function supersededBlobs(before: TaskRecord, record: TaskRecord): readonly string[] {
  const needed = new Set(referencedFiles(record).map(({ sha256 }) => sha256));
  const spent = spentByCleanup(before).length > 0 ? [] : spentByCleanup(record);
  return [...neededCheckpointFiles(before), ...spent]
    .map(({ sha256 }) => sha256)
    .filter((sha256) => !needed.has(sha256));
}
