import type { NodeId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { otherVoters } from "../consensus/other-voters.ts";
import { moveFiles } from "../files/replicate-blobs.ts";
import type { Members } from "../membership/members.ts";
import { storeRecords } from "../membership/record-rpc.ts";
import type { LiveTask } from "../replica/replica.ts";

interface SeedVotersDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

/**
 * Whether a majority of those that are to decide about a task has it on disk with its files, once
 * it was told. A node takes others for fit until it notices that it was cut off, or they died: as
 * the only voter it could give the task to them all alone, and not take it back.
 */
export async function seedVoters(
  deps: SeedVotersDeps,
  task: LiveTask,
  to: readonly NodeId[],
): Promise<boolean> {
  const { published } = task;
  if (published === undefined) return false;
  return (await storeOnVoters(deps, published, to)) && moveFiles(deps, task, to);
}

/** The same for a record that is on disk here, without its files. */
export async function storeOnVoters(
  { options, members }: SeedVotersDeps,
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
