import { sameData } from "../../core/compare.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { keptCheckpointFiles } from "../../core/spec/checkpoint.ts";
import { everyNode, fetchBlobs, type FetchBlobsDeps } from "../files/fetch-blobs.ts";
import type { Replica } from "../replica/replica.ts";
import { newestCheckpoint } from "./newest-checkpoint.ts";

/** A task that saves faster than this node fetches must not hold up the caller for ever. */
const triesMax = 10;

/**
 * The record, with a checkpoint whose files are on this node if any node has them. A
 * running task deletes those of an earlier checkpoint when it saves again.
 */
export async function withCurrentCheckpoint(
  deps: FetchBlobsDeps & { readonly replica: Replica },
  record: TaskRecord,
): Promise<TaskRecord> {
  let { checkpoint } = record;
  if (checkpoint === undefined || record.decided.value.phase === "CLOSED") return record;
  for (let tries = 0; tries < triesMax; tries += 1) {
    const files = keptCheckpointFiles(checkpoint);
    await fetchBlobs(deps, files, everyNode(deps));
    const sizes = await Promise.all(files.map(({ sha256 }) => deps.ports.files.keepBlob(sha256)));
    if (!sizes.includes(undefined)) break;
    const stored = (await deps.replica.fetch(record.id)) ?? record;
    const { checkpoint: newest } = await newestCheckpoint(deps, stored);
    if (newest === undefined || sameData(newest, checkpoint)) break;
    checkpoint = newest;
  }
  // The next attempt of the restored task must be able to supersede it.
  const attempt = Math.min(checkpoint.attempt, record.decided.value.n);
  return { ...record, checkpoint: { ...checkpoint, attempt } };
}
