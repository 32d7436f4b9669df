// A checkpoint is not in the register, so a node can win a claim without having heard of it.

import { compareData } from "../../core/compare.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { savesCheckpointFiles } from "../../core/spec/kinds.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { otherVoters } from "../consensus/other-voters.ts";
import type { Members } from "../membership/members.ts";
import { fetchRecords } from "../membership/record-rpc.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";

interface NewestCheckpointDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
  readonly replica: Replica;
}

/** Whether an earlier attempt of this open task may have saved files. */
export function mayHaveSaved({ decided: { spec, value } }: TaskRecord): boolean {
  if (value.n === 0) return false;
  return spec.checkpointPaths !== undefined || savesCheckpointFiles(spec);
}

/** The latest checkpoint that a quorum of voters knows, or that fewer know. Never rejects. */
export async function newestCheckpoint(
  { options, members }: Pick<NewestCheckpointDeps, "options" | "members">,
  record: TaskRecord,
) {
  const { others, needed } = otherVoters(options.nodeId, votersOf(record));
  let { checkpoint } = record;
  const answered = await awaitQuorum(others, needed, async (voter) => {
    const { records, isWhole } = await fetchRecords(members.rpc, voter, [record.id]);
    const theirs = records[0]?.checkpoint;
    if (compareData(checkpoint, theirs) < 0) checkpoint = theirs;
    return isWhole;
  });
  return { checkpoint, hasQuorum: answered.length >= needed };
}

/**
 * Whether a quorum of voters knows no later checkpoint than that of `planned`. A later one is
 * stored for the next claim. Never rejects.
 */
export async function hasNewestCheckpoint(
  deps: NewestCheckpointDeps,
  task: LiveTask,
  planned: TaskRecord,
): Promise<boolean> {
  const { ports, replica } = deps;
  const { checkpoint, hasQuorum } = await newestCheckpoint(deps, task.working);
  if (replica.live(task.id) !== task) return false;
  if (checkpoint && compareData(task.working.checkpoint, checkpoint) < 0) {
    await replica
      .commit(task, { ...task.working, checkpoint })
      .catch((error: unknown) =>
        ports.log.warn("could not store a later checkpoint", { task: task.id, error }),
      );
    return false;
  }
  return hasQuorum && compareData(planned.checkpoint, task.working.checkpoint) >= 0;
}
