import { BlanketError } from "../../core/errors.ts";
import { checkpointFilesFeature } from "../../core/features.ts";
import { epochOf } from "../../core/record/chain.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import {
  checkpointFiles,
  inCheckpointTerms,
  keptCheckpointFiles,
} from "../../core/spec/checkpoint.ts";
import { savesCheckpointFiles } from "../../core/spec/kinds.ts";
import { withRequirements } from "../../core/spec/spec.ts";
import type { StoredBlob } from "../../ports/files.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import type { Decisions } from "../consensus/decisions.ts";
import { requireDuring } from "../consensus/require.ts";
import type { Runs } from "../execution/runs.ts";
import { replicateBlobs } from "../files/replicate-blobs.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask, RecordChange } from "../replica/replica.ts";

export interface CheckpointFilesDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
  readonly decisions: Decisions;
  readonly runs: Runs;
}

/**
 * Packs files of a running attempt, and returns the blob once a quorum of the task's voters has it.
 * @throws FILE_UNKNOWN, FIELD_INVALID, UPLOAD_TOO_LARGE, TASK_UNDECIDED, STORE_UNAVAILABLE
 */
export async function saveFiles(
  deps: CheckpointFilesDeps,
  task: LiveTask,
  attempt: number,
  paths: readonly string[],
): Promise<StoredBlob> {
  const { id } = task;
  const tree = await pack(deps, task, attempt, paths);
  await markSpec(deps, task, attempt);
  if (await replicateBlobs(deps, votersOf(task.working), checkpointFiles({ tree }))) return tree;
  const message = `the files could not be copied to a quorum of the voters of ${id}, so the checkpoint was not saved; send it again.`;
  throw new BlanketError("TASK_UNDECIDED", message, { id });
}

async function pack(
  { ports, options, runs }: CheckpointFilesDeps,
  { id }: LiveTask,
  attempt: number,
  paths: readonly string[],
): Promise<StoredBlob> {
  if (runs.ofTask(id).some(({ journal }) => journal.external !== undefined)) {
    const message = `${id} runs on an external worker, whose files the node cannot read; store them elsewhere, and save their location as text.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "files" });
  }
  const packed = await ports.files
    .packOutputs(id, attempt, paths, options.uploadBytesMax)
    .catch((error: unknown) => {
      throw inCheckpointTerms(error, options.uploadBytesMax);
    });
  if (packed.kind === "packed") return packed.blob;
  const [path] = packed.patterns;
  const message = `the task's directory has no file ${JSON.stringify(path)}, so the checkpoint was not saved; write it to ${ports.files.directoryOf(id)} first.`;
  throw new BlanketError("FILE_UNKNOWN", message, { path });
}

/** Marks the spec, so that a later attempt looks for the newest files before it starts. */
async function markSpec(deps: CheckpointFilesDeps, task: LiveTask, n: number): Promise<void> {
  await requireDuring(deps, task, n, (spec) =>
    savesCheckpointFiles(spec)
      ? undefined
      : withRequirements(spec, [...(spec.requires ?? []), checkpointFilesFeature]),
  );
  if (savesCheckpointFiles(task.working.decided.spec)) return;
  const { id } = task;
  const message = `the voters of ${id} did not agree that it has checkpoint files, so the checkpoint was not saved; send it again.`;
  throw new BlanketError("TASK_UNDECIDED", message, { id });
}

/** Frees the files of a superseded checkpoint, and copies the current ones to new voters. */
export function followCheckpoint(deps: CheckpointFilesDeps, change: RecordChange): void {
  if (change.before?.checkpoint?.tree === undefined && !change.record.checkpoint?.tree) return;
  follow(deps, change.record, change.before).catch((error: unknown) => {
    const fields = { task: change.record.id, reason: errorMessage(error) };
    deps.ports.log.warn("failed to update the copies of a checkpoint's files", fields);
  });
}

async function follow(
  deps: CheckpointFilesDeps,
  record: TaskRecord,
  before: TaskRecord | undefined,
): Promise<void> {
  const { files } = deps.ports;
  const tree = record.checkpoint?.tree;
  const kept = new Set(keptCheckpointFiles(record.checkpoint).map(({ sha256 }) => sha256));
  const isClosed = record.decided.value.phase === "CLOSED";
  // The blob of a closed task stays while its record refers to it.
  for (const { sha256 } of keptCheckpointFiles(before?.checkpoint))
    if (isClosed || !kept.has(sha256)) await files.releaseBlob(sha256);
  // A move copies the files that its proposer knew, and the attempt may have saved others since.
  const isMoved = before !== undefined && epochOf(record) > epochOf(before);
  if (tree && isMoved && !isClosed && (await files.hasBlob(tree.sha256))) {
    await replicateBlobs(deps, votersOf(record), checkpointFiles({ tree }));
  }
}
