import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { Rpc } from "../membership/rpc.ts";

/** Tells a voter that a task counts, and whether it then has it on disk. */
export type Commit = (voter: NodeId, id: TaskId) => Promise<boolean>;

interface CommitBatch {
  readonly ids: TaskId[];
  readonly stored: Promise<ReadonlySet<TaskId>>;
}

/** Ids in one question, some 38 bytes each. */
const idsMax = 1_000;

/** The tasks that come to count in one turn of the loop, as those of one batch do, go together. */
export function createCommit(rpc: Pick<Rpc, "call">): Commit {
  const open = new Map<NodeId, CommitBatch>();

  async function ask(voter: NodeId, ids: readonly TaskId[]): Promise<ReadonlySet<TaskId>> {
    // Whoever waits for the same batch has been heard by then.
    await Promise.resolve();
    if (open.get(voter)?.ids === ids) open.delete(voter);
    const answer = await rpc.call(voter, { kind: "commit", ids }, limits.answerMsMax);
    return new Set(answer?.kind === "stored" ? answer.ids : []);
  }

  return async (voter, id) => {
    let question = open.get(voter);
    if (question === undefined || question.ids.length === idsMax) {
      const ids: TaskId[] = [];
      question = { ids, stored: ask(voter, ids) };
      open.set(voter, question);
    }
    question.ids.push(id);
    return (await question.stored).has(id);
  };
}
