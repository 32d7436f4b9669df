import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { Rpc } from "../membership/rpc.ts";

/** Commits a new task at a voter. Resolves to true once the voter has the task on disk. */
export type Commit = (voter: NodeId, id: TaskId) => Promise<boolean>;

interface CommitBatch {
  readonly ids: TaskId[];
  readonly stored: Promise<ReadonlySet<TaskId>>;
}

/** Ids per request, at about 38 bytes each. */
const idsMax = 1_000;

/** Commits that are issued together, as after one store write, share one request per voter. */
export function createCommit(rpc: Pick<Rpc, "call">): Commit {
  const open = new Map<NodeId, CommitBatch>();

  async function send(voter: NodeId, ids: readonly TaskId[]): Promise<ReadonlySet<TaskId>> {
    // Yield, so that other callers that waited for the same store write can join this batch.
    await Promise.resolve();
    if (open.get(voter)?.ids === ids) open.delete(voter);
    const response = await rpc.call(voter, { kind: "commit", ids }, limits.answerMsMax);
    return new Set(response?.kind === "stored" ? response.ids : []);
  }

  return async (voter, id) => {
    let batch = open.get(voter);
    if (batch === undefined || batch.ids.length === idsMax) {
      const ids: TaskId[] = [];
      batch = { ids, stored: send(voter, ids) };
      open.set(voter, batch);
    }
    batch.ids.push(id);
    return (await batch.stored).has(id);
  };
}
