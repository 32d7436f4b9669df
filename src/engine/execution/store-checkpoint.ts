// The steps that both ways of saving files share. @see docs/protocol.md#checkpoint-files

import type { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import { bytesOfAll, noRoom } from "../../core/output/large-files.ts";
import { votersOf } from "../../core/record/record.ts";
import { checkpointFiles, type SavedFiles, withFiles } from "../../core/spec/checkpoint.ts";
import type { Session } from "../base/session.ts";
import { byHolding, type HoldersDeps } from "../files/holders.ts";
import { replicateBlobs } from "../files/replicate-blobs.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";

export interface StoreCheckpointDeps extends HoldersDeps {
  readonly session: Session;
  readonly replica: Replica;
}

/** Deletes a superseded checkpoint's blob, unless another record refers to it. */
export async function dropUnused(deps: StoreCheckpointDeps, sha256: string): Promise<void> {
  const { ports, session, replica } = deps;
  // Until all tasks are loaded, a blob that is in use could look unreferenced.
  if (session.phase !== "ready") await ports.files.releaseBlob(sha256);
  else if (replica.rows.referencesTo(sha256) === 0) await ports.files.dropBlob(sha256);
}

/** An attempt that has new files never goes back by two checkpoints, so that one makes room. */
export async function dropPrevious(deps: StoreCheckpointDeps, task: LiveTask): Promise<void> {
  if (task.working.checkpoint?.previous === undefined) return;
  const { previous, ...rest } = task.working.checkpoint;
  await deps.replica.commit(task, { ...task.working, checkpoint: withFiles(rest, rest) });
  await dropUnused(deps, previous.sha256);
}

/**
 * Copies files for the task's next checkpoint, and returns whether a quorum has them. Commit that
 * checkpoint at once: a voter deletes the files if another takes its place.
 */
export async function copyToVoters(
  deps: StoreCheckpointDeps,
  task: LiveTask,
  attempt: number,
  voters: readonly NodeId[],
  files: SavedFiles,
): Promise<boolean> {
  const blobs = checkpointFiles(files);
  for (;;) {
    const before = task.working.checkpoint;
    const next = { id: task.id, attempt, number: (before?.number ?? 0) + 1 };
    // No record refers to the blob yet.
    for (const { sha256 } of blobs)
      if ((await deps.ports.files.keepBlob(sha256)) === undefined) return false;
    if (!(await replicateBlobs(deps, voters, blobs, next))) return false;
    if (task.working.checkpoint?.number === before?.number) return true;
  }
}

/** Call this when a save is over. It deletes the blob if the save has failed. */
export async function endSave(deps: StoreCheckpointDeps, task: LiveTask, sha256: string) {
  // The store was reloaded, and recovery may be saving the same files.
  if ((deps.replica.live(task.id) ?? task) !== task) return;
  deps.ports.files.settleBlob(sha256);
  // After a failed write, the record may be on disk all the same.
  if (task.working.checkpoint?.tree?.sha256 !== sha256) await dropUnused(deps, sha256);
}

/** Set if a voter has no room for the files. */
export async function fullVoter(
  deps: StoreCheckpointDeps,
  task: LiveTask,
  files: SavedFiles,
): Promise<BlanketError | undefined> {
  const blobs = checkpointFiles(files);
  for (const { node, holding } of await byHolding(deps, votersOf(task.working), blobs)) {
    const neededBytes = bytesOfAll(blobs) - (holding?.heldBytes ?? 0);
    if (holding && neededBytes > holding.spareBytes)
      return noRoom(deps.members.nameOf(node), neededBytes, holding.spareBytes);
  }
  return undefined;
}
