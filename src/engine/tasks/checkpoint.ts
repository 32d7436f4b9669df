import { BlanketError } from "../../core/errors.ts";
import type { NodeRequest } from "../../core/peer/rpc.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import { notYours } from "../execution/external-attempt.ts";
import type { UnrecordedAttempts } from "../execution/unrecorded-attempts.ts";
import { callNode } from "../membership/call-node.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import type { Merger } from "../replication/merge-records.ts";
import { storeOnVoters } from "../replication/seed-voters.ts";
import { illegal, recordOf } from "./change-task.ts";

interface CheckpointDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly unrecorded: UnrecordedAttempts;
  readonly merger: Merger;
}

export interface Checkpoints {
  /** Saves the checkpoint from any node. `attempt` defaults to the current one. */
  save(record: TaskRecord, text: string, attempt?: number): Promise<TaskRecord>;
  /** Handles the request on the node that runs the attempt. */
  store(request: Extract<NodeRequest, { kind: "checkpoint" }>): Promise<TaskRecord>;
}

export function createCheckpoints(deps: CheckpointDeps): Checkpoints {
  return {
    save: (record, text, attempt) => saveCheckpoint(deps, record, text, attempt),
    store: (request) => storeCheckpoint(deps, request),
  };
}

/**
 * Has the node that runs the task store the text, so that one node puts all of an attempt in order.
 * @throws TRANSITION_ILLEGAL, TASK_UNDECIDED, NODE_AWAY, STORE_UNAVAILABLE
 */
async function saveCheckpoint(
  deps: CheckpointDeps,
  record: TaskRecord,
  text: string,
  attempt: number = record.decided.value.n,
): Promise<TaskRecord> {
  const { value } = record.decided;
  if (value.phase !== "CLAIMED") throw illegal(record, "given a checkpoint");
  const question = { kind: "checkpoint", id: record.id, attempt, text } as const;
  if (value.owner === deps.options.nodeId) return storeCheckpoint(deps, question);
  const { records } = await callNode(deps, value.owner, question, "records");
  await deps.merger.merge(records);
  return recordOf(deps, record.id);
}

/** As the owner of the attempt. Its voters keep it, too: it is for when this node is lost. */
async function storeCheckpoint(
  deps: CheckpointDeps,
  { id, attempt, text }: Extract<NodeRequest, { kind: "checkpoint" }>,
): Promise<TaskRecord> {
  const { replica, options } = deps;
  assertReady(deps);
  const task = replica.live(id);
  const value = task?.working.decided.value;
  if (task === undefined || !isClaimedBy(value, options.nodeId) || value.n !== attempt) {
    throw notYours(deps, await recordOf(deps, id), attempt);
  }
  const number = (task.working.checkpoint?.number ?? 0) + 1;
  const record = { ...task.working, checkpoint: { attempt, number, text } };
  await replica.commit(task, record);
  if (await storeOnVoters(deps, record, votersOf(record))) return record;
  throw new BlanketError(
    "TASK_UNDECIDED",
    `too few voters of ${id} have confirmed its checkpoint, and it may be lost with ${options.name}; send it again.`,
    { id },
  );
}
