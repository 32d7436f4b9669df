import { BlanketError } from "../../core/errors.ts";
import type { NodeRequest } from "../../core/peer/rpc.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import { assertReady, type EngineContext } from "../context.ts";
import { notYours } from "../execution/external-attempt.ts";
import { callNode } from "../membership/call-node.ts";
import { mergeRecords } from "../replication/merge-records.ts";
import { storeOnVoters } from "../replication/seed-voters.ts";
import { illegal, recordOf } from "./change-task.ts";

/**
 * Has the node that runs the task store the text, so that one node puts all of an attempt in order.
 * @throws TRANSITION_ILLEGAL, TASK_UNDECIDED, NODE_AWAY, STORE_UNAVAILABLE
 */
export async function saveCheckpoint(
  context: EngineContext,
  record: TaskRecord,
  text: string,
  attempt: number = record.decided.value.n,
): Promise<TaskRecord> {
  const { value } = record.decided;
  if (value.phase !== "CLAIMED") throw illegal(record, "given a checkpoint");
  const question = { kind: "checkpoint", id: record.id, attempt, text } as const;
  if (value.owner === context.options.nodeId) return storeCheckpoint(context, question);
  const { records } = await callNode(context, value.owner, question, "records");
  await mergeRecords(context, records);
  return recordOf(context, record.id);
}

/** As the owner of the attempt. Its voters keep it, too: it is for when this node is lost. */
export async function storeCheckpoint(
  context: EngineContext,
  { id, attempt, text }: Extract<NodeRequest, { kind: "checkpoint" }>,
): Promise<TaskRecord> {
  const { replica, options } = context;
  assertReady(context);
  const task = replica.live(id);
  const value = task?.working.decided.value;
  if (task === undefined || !isClaimedBy(value, options.nodeId) || value.n !== attempt) {
    throw notYours(context, await recordOf(context, id), attempt);
  }
  const number = (task.working.checkpoint?.number ?? 0) + 1;
  const record = { ...task.working, checkpoint: { attempt, number, text } };
  await replica.commit(task, record);
  if (await storeOnVoters(context, record, votersOf(record))) return record;
  throw new BlanketError(
    "TASK_UNDECIDED",
    `too few voters of ${id} have confirmed its checkpoint, and it may be lost with ${options.name}; send it again.`,
    { id },
  );
}
