import type { NodeId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import { otherVoters } from "../consensus/other-voters.ts";
import type { EngineContext } from "../context.ts";
import { moveFiles } from "../files/replicate-blobs.ts";
import { storeRecords } from "../membership/record-rpc.ts";
import type { LiveTask } from "../replica/replica.ts";

/**
 * Whether a majority of those that are to decide about a task has it on disk with its files, once
 * it was told. A node takes others for fit until it notices that it was cut off, or they died: as
 * the only voter it could give the task to them all alone, and not take it back.
 */
export async function seedVoters(
  context: EngineContext,
  task: LiveTask,
  to: readonly NodeId[],
): Promise<boolean> {
  const { published } = task;
  if (published === undefined) return false;
  return (await storeOnVoters(context, published, to)) && moveFiles(context, task, to);
}

/** The same for a record that is on disk here, without its files. */
export async function storeOnVoters(
  { options, members }: EngineContext,
  record: TaskRecord,
  voters: readonly NodeId[],
): Promise<boolean> {
  const { others, needed } = otherVoters(options.nodeId, voters);
  const holders = await awaitQuorum(others, needed, async (voter) => {
    const { ids } = await storeRecords(members.rpc, voter, [record]);
    return ids.length > 0;
  });
  return holders.length >= needed;
}
