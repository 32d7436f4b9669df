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
  const {
    checkpoint,
    decided: { value, spec },
  } = record;
  const files = checkpoint ? [...spec.files, ...keptCheckpointFiles(checkpoint)] : spec.files;
  const cleanup = value.phase === "CLOSED" ? value.cleanup : undefined;
  return cleanup ? [...files, ...checkpointFiles(cleanup.checkpoint)] : files;
}
