import { sameData } from "../../core/compare.ts";
import { taskIdOf, type Hash, type NodeId, type TaskId } from "../../core/ids.ts";
import { initialValue } from "../../core/register/value.ts";
import { noType, votersOf, type TaskRecord } from "../../core/task/record.ts";
import { noRetry, specHash, type TaskSpec } from "../../core/task/spec.ts";
import type { EngineContext } from "../context.ts";

/**
 * The key space decides which submission makes the task of an idempotency key (PROTOCOL section 8).
 * Who its voters are is itself decided by a register like a task's, whose record travels the same
 * way; it is in no list, never runs and never ends.
 */
export function keySpaceId(hash: Hash): TaskId {
  return taskIdOf(hash, { kind: "key", namespace: "cluster", key: "" });
}

const spec: TaskSpec = {
  type: noType,
  environment: {},
  tags: [],
  priority: 0,
  onLost: "hold",
  retry: noRetry,
  files: [],
  submittedBy: "",
};

/** Who decides about keys now, and the how-manieth such group it is. */
export interface KeyVoters {
  readonly epoch: number;
  readonly voters: readonly NodeId[];
}

/** Undefined on a node that has joined and not heard of them yet. */
export function keyVoters({ replica, ports }: EngineContext): KeyVoters | undefined {
  const record = replica.live(keySpaceId(ports.hash))?.published;
  return record && { epoch: record.chain.length - 1, voters: votersOf(record) };
}

/**
 * Whether this node may make a task for a new key, asked as one of these voters: they are the ones
 * of now, and not sealed.
 */
export function isKeyVoter(context: EngineContext, voters: readonly NodeId[]): boolean {
  const now = keyVoters(context);
  if (now === undefined || context.session.keysSealed >= now.epoch) return false;
  return now.voters.includes(context.options.nodeId) && sameData(now.voters, voters);
}

/**
 * Makes this node the one that decides about keys: where nobody did before, or where nothing can be
 * decided any more, since operators have removed its voters for good, or the only vote is damaged.
 */
export async function takeKeySpace(context: EngineContext): Promise<void> {
  const { replica, ports, options, votes } = context;
  const id = keySpaceId(ports.hash);
  const there = replica.live(id);
  const isAnew = there === undefined && !replica.damaged.delete(id);
  const before = there?.working ?? newKeySpace(context);
  // A new epoch has a register of its own.
  const record = isAnew ? before : takenOver(before, options.nodeId);
  const task = there ?? replica.begin(record);
  await votes.withOwed(record, (more) => replica.commit(task, record, { more }));
}

/** Whether this node has heard who decides about keys. */
export function hasKeySpace({ replica, ports }: EngineContext): boolean {
  return replica.live(keySpaceId(ports.hash)) !== undefined;
}

/** Whether it knew that, and its record can't be read. */
export function isKeySpaceDamaged({ replica, ports }: EngineContext): boolean {
  return replica.damaged.has(keySpaceId(ports.hash));
}

function takenOver(record: TaskRecord, self: NodeId): TaskRecord {
  const { value } = record.decided;
  const chain = [...record.chain, { voters: [self], init: value }];
  const decided = { epoch: chain.length - 1, value, spec: record.decided.spec };
  return { ...record, chain, decided };
}

function newKeySpace({ ports, options, session }: EngineContext): TaskRecord {
  const self = options.nodeId;
  const init = initialValue(specHash(ports.hash, spec));
  return {
    id: keySpaceId(ports.hash),
    origin: self,
    boot: session.boot,
    // Tasks count from 1.
    seq: 0,
    createdAt: 0,
    chain: [{ voters: [self], init }],
    decided: { epoch: 0, value: init, spec },
    started: {},
    ended: {},
    late: {},
    removed: false,
    forced: false,
  };
}
