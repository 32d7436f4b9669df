import { BlanketError } from "../../core/errors.ts";
import type { NodeRequest } from "../../core/peer/rpc.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import type { Secrets } from "../access/secrets.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import { attemptNotOwned } from "../execution/external-attempt.ts";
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
  readonly secrets: Secrets;
  readonly replica: Replica;
  readonly members: Members;
  readonly unrecorded: UnrecordedAttempts;
  readonly merger: Merger;
}

export interface Checkpoints {
  /**
   * Saves a checkpoint from any node. The request is forwarded to the attempt's owner, so that a
   * single node orders the attempt's checkpoints. `attempt` defaults to the current one.
   * @throws TRANSITION_ILLEGAL, TASK_UNDECIDED, NODE_AWAY, STORE_UNAVAILABLE
   */
  save(record: TaskRecord, text: string, attempt?: number): Promise<TaskRecord>;
  /** Stores a checkpoint on the attempt's owner, and on the voters in case the owner is lost. */
  store(request: Extract<NodeRequest, { kind: "checkpoint" }>): Promise<TaskRecord>;
}

export function createCheckpoints(deps: CheckpointDeps): Checkpoints {
  return {
    save: (record, text, attempt) => saveCheckpoint(deps, record, text, attempt),
    store: (request) => storeCheckpoint(deps, request),
  };
}

async function saveCheckpoint(
  deps: CheckpointDeps,
  record: TaskRecord,
  text: string,
  attempt: number = record.decided.value.n,
): Promise<TaskRecord> {
  const { value } = record.decided;
  if (value.phase !== "CLAIMED") throw illegal(record, "given a checkpoint");
  const request = { kind: "checkpoint", id: record.id, attempt, text } as const;
  if (value.owner === deps.options.nodeId) return storeCheckpoint(deps, request);
  const { records } = await callNode(deps, value.owner, request, "records");
  await deps.merger.merge(records);
  return recordOf(deps, record.id);
}

async function storeCheckpoint(
  deps: CheckpointDeps,
  { id, attempt, text }: Extract<NodeRequest, { kind: "checkpoint" }>,
): Promise<TaskRecord> {
  const { replica, options } = deps;
  assertReady(deps);
  const task = replica.live(id);
  const value = task?.working.decided.value;
  if (task === undefined || !isClaimedBy(value, options.nodeId) || value.n !== attempt) {
    throw attemptNotOwned(deps, await recordOf(deps, id), attempt);
  }
  if (deps.secrets.mask(task.working.decided.spec.type, text) !== text) {
    const message =
      "the checkpoint contains the value of a secret, and anyone who can read the task would see it; leave the value out.";
    throw new BlanketError("FIELD_INVALID", message, { id });
  }
  const number = (task.working.checkpoint?.number ?? 0) + 1;
  const record = { ...task.working, checkpoint: { attempt, number, text } };
  await replica.commit(task, record);
  if (await storeOnVoters(deps, record, votersOf(record))) return record;
  throw new BlanketError(
    "TASK_UNDECIDED",
    `too few voters of ${id} confirmed the checkpoint, so it could be lost if ${options.name} fails; send it again.`,
    { id },
  );
}
