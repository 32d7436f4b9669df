import type { NodeId } from "../../core/ids.ts";
import { valueIn } from "../../core/named/named.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { otherVoters } from "../consensus/other-voters.ts";
import type { Members } from "../membership/members.ts";
import { storeRecords } from "../membership/record-rpc.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import { moveFiles } from "./replicate-blobs.ts";

interface StoreDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

interface SeedVotersDeps extends StoreDeps {
  readonly replica: Replica;
}

/**
 * Stores a task and its files on its new voters, and returns whether a quorum has them. Call this
 * before a move. A node considers peers fit until it notices that they are unreachable, so a single
 * voter could otherwise decide an irreversible move to nodes that never receive the task.
 */
export async function seedVoters(
  deps: SeedVotersDeps,
  task: LiveTask,
  to: readonly NodeId[],
): Promise<boolean> {
  const { published } = task;
  if (published === undefined) return false;
  const records = [published, ...latestRuns(deps, published)];
  const stored = await Promise.all(records.map((record) => storeOnVoters(deps, record, to)));
  return stored.every(Boolean) && moveFiles(deps, task, to);
}

/** A schedule's runs keep their voters. Its new voters must know them, or runs could overlap. */
function latestRuns({ replica }: SeedVotersDeps, record: TaskRecord): readonly TaskRecord[] {
  const { lastRuns = [], retriedRuns = [] } = valueIn(record, "schedule") ?? {};
  return [...lastRuns, ...retriedRuns].flatMap((id) => replica.live(id)?.published ?? []);
}

/** Like `seedVoters`, but without the files. The record must already be on this node's disk. */
export async function storeOnVoters(
  { options, members }: StoreDeps,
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
