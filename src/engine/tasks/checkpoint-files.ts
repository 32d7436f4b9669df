import { BlanketError } from "../../core/errors.ts";
import { checkpointFilesFeature } from "../../core/features.ts";
import { inCheckpointTerms } from "../../core/output/checkpoint-paths.ts";
import { votersOf } from "../../core/record/record.ts";
import type { SavedFiles } from "../../core/spec/checkpoint.ts";
import { savesCheckpointFiles } from "../../core/spec/kinds.ts";
import { withRequirements } from "../../core/spec/spec.ts";
import type { StoredBlob } from "../../ports/files.ts";
import type { Decisions } from "../consensus/decisions.ts";
import { requireDuring } from "../consensus/require.ts";
import type { Runs } from "../execution/runs.ts";
import {
  copyToVoters,
  dropPrevious,
  endSave,
  fullVoter,
  type StoreCheckpointDeps,
} from "../execution/store-checkpoint.ts";
import { type MakeRoomDeps, withRoom } from "../files/make-room.ts";
import type { LiveTask } from "../replica/replica.ts";

export interface CheckpointFilesDeps extends StoreCheckpointDeps, MakeRoomDeps {
  readonly decisions: Decisions;
  readonly runs: Runs;
}

/**
 * Packs files of a running attempt, and calls `commit` once a quorum of the task's voters has them.
 * @throws FILE_UNKNOWN, FIELD_INVALID, UPLOAD_TOO_LARGE, TASK_UNDECIDED, STORE_UNAVAILABLE
 */
export async function saveFiles<T>(
  deps: CheckpointFilesDeps,
  task: LiveTask,
  attempt: number,
  paths: readonly string[],
  commit: (files: SavedFiles) => Promise<T>,
): Promise<T> {
  const { id } = task;
  await dropPrevious(deps, task);
  const tree = await pack(deps, task, attempt, paths);
  const files = { tree: { ...tree, isKept: true as const } };
  try {
    await deps.ports.files.keepBlob(tree.sha256);
    await markSpec(deps, task, attempt);
    if (await copyToVoters(deps, task, attempt, votersOf(task.working), files))
      return await commit(files);
    const full = await fullVoter(deps, task, files);
    if (full) throw inCheckpointTerms(full, deps.options.uploadBytesMax);
    const message = `the files could not be copied to a quorum of the voters of ${id}, so the checkpoint was not saved; send it again.`;
    throw new BlanketError("TASK_UNDECIDED", message, { id });
  } finally {
    await endSave(deps, task, tree.sha256);
  }
}

async function pack(
  deps: CheckpointFilesDeps,
  { id }: LiveTask,
  attempt: number,
  paths: readonly string[],
): Promise<StoredBlob> {
  const { ports, options, runs } = deps;
  if (runs.ofTask(id).some(({ journal }) => journal.external !== undefined)) {
    const message = `${id} runs on an external worker, whose files the node cannot read; store them elsewhere, and save their location as text.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "files" });
  }
  const write = () => ports.files.packOutputs(id, attempt, paths, options.uploadBytesMax);
  const packed = await withRoom(deps, write).catch((error: unknown) => {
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
