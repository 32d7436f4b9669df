import { BlanketError } from "../../core/errors.ts";
import { assertNotPack } from "../../core/pack/refusals.ts";
import type { NodeRequest } from "../../core/peer/rpc.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { nextCheckpoint, type SavedFiles } from "../../core/spec/checkpoint.ts";
import { attemptKey } from "../../core/store/journal.ts";
import type { Secrets } from "../access/secrets.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import { attemptNotOwned } from "../execution/external-attempt.ts";
import type { UnrecordedAttempts } from "../execution/unrecorded-attempts.ts";
import { storeOnVoters } from "../files/seed-voters.ts";
import { callNode } from "../membership/call-node.ts";
import type { Members } from "../membership/members.ts";
import type { Replica, LiveTask } from "../replica/replica.ts";
import type { Merger } from "../replication/merge-records.ts";
import { illegal, recordOf } from "./change-task.ts";
import { type CheckpointCopies, createCheckpointCopies } from "./checkpoint-copies.ts";
import { type CheckpointFilesDeps, saveFiles } from "./checkpoint-files.ts";

interface CheckpointDeps extends CheckpointFilesDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly secrets: Secrets;
  readonly replica: Replica;
  readonly members: Members;
  readonly unrecorded: UnrecordedAttempts;
  readonly merger: Merger;
}

type CheckpointRequest = Extract<NodeRequest, { kind: "checkpoint" }>;

/** An absent part keeps the value of the previous checkpoint. */
type Parts = Pick<CheckpointRequest, "text" | "files">;

export interface Checkpoints extends CheckpointCopies {
  /**
   * Saves a checkpoint from any node. The request is forwarded to the attempt's owner, so that a
   * single node orders the attempt's checkpoints. `attempt` defaults to the current one.
   * @throws TRANSITION_ILLEGAL, TASK_UNDECIDED, NODE_AWAY, STORE_UNAVAILABLE
   */
  save(record: TaskRecord, parts: Parts, attempt?: number): Promise<TaskRecord>;
  /** Stores a checkpoint on the attempt's owner, and on the voters in case the owner is lost. */
  store(request: CheckpointRequest): Promise<TaskRecord>;
}

/** The time for packing and copying the files of a checkpoint that another node forwarded. */
const forwardedMsMax = 30 * 60_000;

export function createCheckpoints(deps: CheckpointDeps): Checkpoints {
  // Slow files must not overwrite a checkpoint that was requested after them.
  const queue = createKeyedQueue<string>();
  const store: Checkpoints["store"] = (request) =>
    queue.run(attemptKey(request.id, request.attempt), () => storeCheckpoint(deps, request));
  return {
    ...createCheckpointCopies(deps),
    store,
    async save(record, parts, attempt = record.decided.value.n) {
      const { value } = record.decided;
      if (value.phase !== "CLAIMED") throw illegal(record, "given a checkpoint");
      assertNotPack(record, "given a checkpoint", "submit the array without pack");
      const request = { kind: "checkpoint", id: record.id, attempt, ...parts } as const;
      if (value.owner === deps.options.nodeId) return store(request);
      const waitMs = parts.files && forwardedMsMax;
      const { records } = await callNode(deps, value.owner, request, "records", waitMs);
      await deps.merger.merge(records);
      return recordOf(deps, record.id);
    },
  };
}

function ownedTask(deps: CheckpointDeps, { id, attempt }: CheckpointRequest): LiveTask | undefined {
  assertReady(deps);
  const task = deps.replica.live(id);
  const value = task?.working.decided.value;
  return isClaimedBy(value, deps.options.nodeId) && value.n === attempt ? task : undefined;
}

async function storeCheckpoint(
  deps: CheckpointDeps,
  request: CheckpointRequest,
): Promise<TaskRecord> {
  const { id, attempt, text, files } = request;
  const task = ownedTask(deps, request);
  if (task === undefined) throw attemptNotOwned(deps, await recordOf(deps, id), attempt);
  if (text !== undefined && deps.secrets.mask(task.working.decided.spec, text) !== text) {
    const message =
      "the checkpoint contains the value of a secret, and anyone who can read the task would see it; leave the value out.";
    throw new BlanketError("FIELD_INVALID", message, { id });
  }
  const commit = (saved: SavedFiles | undefined) => commitCheckpoint(deps, task, request, saved);
  return files?.length ? saveFiles(deps, task, attempt, files, commit) : commit(files && {});
}

async function commitCheckpoint(
  deps: CheckpointDeps,
  task: LiveTask,
  request: CheckpointRequest,
  files: SavedFiles | undefined,
): Promise<TaskRecord> {
  const { replica, options } = deps;
  const { id, attempt, text } = request;
  // The attempt may have ended while its files were copied.
  if (ownedTask(deps, request) !== task) {
    throw attemptNotOwned(deps, await recordOf(deps, id), attempt);
  }
  const checkpoint = nextCheckpoint(task.working.checkpoint, attempt, { text, files });
  const record = { ...task.working, checkpoint };
  await replica.commit(task, record);
  if (await storeOnVoters(deps, record, votersOf(record))) return record;
  throw new BlanketError(
    "TASK_UNDECIDED",
    `too few voters of ${id} confirmed the checkpoint, so it could be lost if ${options.name} fails; send it again.`,
    { id },
  );
}
