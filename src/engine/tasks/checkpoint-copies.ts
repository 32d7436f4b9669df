// Deletes this node's copies of a checkpoint as soon as a stored record has superseded it.
// @see docs/protocol.md#copies-of-a-checkpoint

import { undefinedIf } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { unsavedOn } from "../../core/output/checkpoint-paths.ts";
import { spentByCleanup, supersededBlobs } from "../../core/output/referenced-files.ts";
import { epochOf } from "../../core/record/chain.ts";
import { holdingsOf } from "../../core/record/holder.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import {
  checkpointFiles,
  type CheckpointPlace,
  hasReached,
  keptCheckpointFiles,
} from "../../core/spec/checkpoint.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import { errorMessage } from "../base/session.ts";
import { dropSavedFiles, dropSpareFiles, lastRunHere } from "../execution/spare-files.ts";
import { dropUnused, type StoreCheckpointDeps } from "../execution/store-checkpoint.ts";
import { replicateBlobs } from "../files/replicate-blobs.ts";
import type { RecordChange } from "../replica/replica.ts";
import type { Merger } from "../replication/merge-records.ts";

export interface CheckpointCopiesDeps extends StoreCheckpointDeps {
  readonly merger: Merger;
}

export interface CheckpointCopies {
  /** Waits for a checkpoint that is being stored, so that a slow store does not collect blobs. */
  catchUp(id: TaskId): Promise<void>;
  /** This node has promised to keep the files for that checkpoint, whose record may have passed. */
  expect(place: CheckpointPlace & { id: TaskId }, files: readonly FileReference[]): Promise<void>;
}

interface Expected extends CheckpointPlace {
  readonly sha256: string;
}

export function createCheckpointCopies(deps: CheckpointCopiesDeps): CheckpointCopies {
  const { ports, replica } = deps;
  const expected = new Map<TaskId, readonly Expected[]>();
  // A directory is compared with its checkpoint's blob, so that must go after it.
  const turns = createKeyedQueue<TaskId>();

  /** Ends the promises that the record has met or passed, and returns their blobs. */
  function settle({ id, checkpoint, decided, removed }: TaskRecord): readonly string[] {
    const all = expected.get(id) ?? [];
    const met = all.filter((place) => hasReached(checkpoint, place));
    const open = all.filter((place) => !met.includes(place));
    if (open.length === 0 || removed || decided.value.phase === "CLOSED") expected.delete(id);
    else expected.set(id, open);
    const blobs = met.map(({ sha256 }) => sha256);
    const settled = blobs.filter((blob) => open.every(({ sha256 }) => sha256 !== blob));
    for (const sha256 of settled) ports.files.settleBlob(sha256);
    return settled;
  }

  replica.onPublished((change) => {
    const { record } = change;
    const settled = expected.has(record.id) ? settle(record) : [];
    if (record.checkpoint === undefined && spentByCleanup(record).length === 0) return;
    const followed = turns.run(record.id, () => follow(deps, change, settled));
    Promise.all([followed, offerToNewVoters(deps, change)]).catch((error: unknown) => {
      const fields = { task: record.id, reason: errorMessage(error) };
      ports.log.warn("failed to update the copies of a checkpoint's files", fields);
    });
  });

  return {
    async catchUp(id) {
      const task = replica.live(id);
      if (task?.published && task.published.checkpoint !== task.working.checkpoint)
        await replica.commit(task, task.working, { source: "peer" });
    },
    async expect({ id, attempt, number }, files) {
      const added = files.map(({ sha256 }) => ({ attempt, number, sha256 }));
      expected.set(id, [...(expected.get(id) ?? []), ...added]);
      const record = replica.live(id)?.published;
      if (record === undefined) expected.delete(id);
      else await dropBlobs(deps, settle(record));
    },
  };
}

async function follow(
  deps: CheckpointCopiesDeps,
  { record, before }: RecordChange,
  settled: readonly string[],
): Promise<void> {
  if (record.removed) {
    for (const { sha256 } of keptCheckpointFiles(record.checkpoint)) {
      await deps.ports.files.releaseBlob(sha256);
      // A node that is short of space need not wait.
      deps.ports.files.settleBlob(sha256);
    }
    return;
  }
  if (record.decided.spec.member?.gang) await followGang(deps, record, before);
  if (before === undefined) return;
  if (lastStart(record) > lastStart(before)) await afterStart(deps, record, before);
  const superseded = supersededBlobs(before, record);
  if (superseded.length > 0) await afterCleanup(deps, record);
  // The next member's record may arrive after the news that it has taken over.
  const isEarly = record.isReplaced && deps.replica.rows.retriedBy(record.id) === undefined;
  if (isEarly) for (const sha256 of superseded) await deps.ports.files.keepBlob(sha256);
  else await dropBlobs(deps, [...superseded, ...settled]);
}

async function dropBlobs(deps: CheckpointCopiesDeps, blobs: readonly string[]): Promise<void> {
  for (const sha256 of blobs) await dropUnused(deps, sha256);
}

function lastStart({ started }: TaskRecord): number {
  return Number(Object.keys(started).at(-1) ?? 0);
}

async function afterStart(
  deps: CheckpointCopiesDeps,
  record: TaskRecord,
  before: TaskRecord,
): Promise<void> {
  const { nodeId } = deps.options;
  const { checkpointPaths: patterns } = record.decided.spec;
  // If the new attempt runs here, its preparation has done this.
  if (lastRunHere(deps, record) === undefined) await dropSavedFiles(deps, before);
  else {
    const taken = unsavedOn(before, nodeId);
    if (taken) await dropSpareFiles(deps, taken.id, taken.attempt, { patterns });
  }
  await dropFromCopies(deps, record, lastStart(record));
}

/** Covers the directories that `retention.copies` has brought here, of attempts before `next`. */
async function dropFromCopies(deps: CheckpointCopiesDeps, record: TaskRecord, next: number) {
  const { id, checkpoint, started, decided } = record;
  const { nodeId } = deps.options;
  if (checkpoint?.tree === undefined) return;
  const spare = { savedIn: checkpoint.tree.sha256, patterns: decided.spec.checkpointPaths };
  const held = holdingsOf(record).get(nodeId)?.has ?? [];
  // A copy may arrive after the next attempt has started.
  for (const attempt of held.filter((each) => each < next).slice(-2)) {
    const isCopy = started[attempt]?.node !== nodeId;
    if (isCopy && attempt <= checkpoint.attempt) await dropSpareFiles(deps, id, attempt, spare);
  }
}

async function afterCleanup(deps: CheckpointCopiesDeps, record: TaskRecord): Promise<void> {
  const uploads = spentByCleanup(record).map(({ sha256 }) => sha256);
  const attempt = lastRunHere(deps, record);
  if (uploads.length > 0 && attempt) await dropSpareFiles(deps, record.id, attempt, { uploads });
}

/** Each try of a gang has new members, which take the place of another attempt. */
async function followGang(
  deps: CheckpointCopiesDeps,
  record: TaskRecord,
  before: TaskRecord | undefined,
): Promise<void> {
  if (record.decided.value.phase === "CLAIMED" && before?.decided.value.phase !== "CLAIMED") {
    const last = await predecessorOf(deps, record);
    if (last) await dropSavedFiles(deps, last);
    if (last) await dropFromCopies(deps, last, Infinity);
  }
  if (lastRunHere(deps, record) === undefined || (before && lastStart(before) > 0)) return;
  // The members of a try that never started have not done this.
  let last = await predecessorOf(deps, record);
  for (; last && !last.isReplaced; last = await predecessorOf(deps, last))
    await deps.merger.merge([{ ...last, isReplaced: true }], "local");
}

/** The ended member whose checkpoint this one has inherited. */
async function predecessorOf(
  { replica }: CheckpointCopiesDeps,
  { retryOf, checkpoint }: TaskRecord,
): Promise<TaskRecord | undefined> {
  const last = retryOf && (await replica.fetch(retryOf).catch(undefinedIf("RECORD_DAMAGED")));
  if (last?.checkpoint === undefined || last.removed) return undefined;
  const isInherited =
    checkpoint?.attempt === 0 && checkpoint.tree?.sha256 === last.checkpoint.tree?.sha256;
  return isInherited && last.decided.value.phase === "CLOSED" ? last : undefined;
}

/** A move copies the files that its proposer knew, and the attempt may have saved others since. */
async function offerToNewVoters(deps: CheckpointCopiesDeps, { record, before }: RecordChange) {
  const { id, checkpoint, decided } = record;
  const isMoved = before !== undefined && epochOf(record) > epochOf(before);
  if (!isMoved || checkpoint?.tree === undefined || decided.value.phase === "CLOSED") return;
  const { attempt, number, tree } = checkpoint;
  if (!(await deps.ports.files.hasBlob(tree.sha256))) return;
  await replicateBlobs(deps, votersOf(record), checkpointFiles({ tree }), { id, attempt, number });
}
