import { sameData } from "../../core/compare.ts";
import { taskIdOf, type Hash, type NodeId, type TaskId } from "../../core/ids.ts";
import { epochOf, lastSingleVoterEpoch } from "../../core/record/chain.ts";
import { noType } from "../../core/record/kind.ts";
import { firstRecord, type TaskRecord, votersOf } from "../../core/record/record.ts";
import { noRetry, type TaskSpec } from "../../core/spec/spec.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Replica } from "../replica/replica.ts";
import { takeOver } from "./take-over.ts";
import type { Votes } from "./votes.ts";

interface KeySpaceDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly votes: Votes;
}

/**
 * The key space is the set of voters that decides which submission creates the task for an
 * idempotency key. That set is itself stored in a register, whose record is replicated like a
 * task's but is never listed, run or closed.
 * @see docs/protocol.md#idempotency-keys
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

export interface KeyVoters {
  readonly epoch: number;
  readonly voters: readonly NodeId[];
  /** The last epoch with a single voter: 0 is the founder's, and a later one may be a takeover. */
  readonly takeover: number;
}

/** This node's view of the key space, and its role in it. */
export interface KeySpace {
  readonly id: TaskId;
  /** Undefined on a node that has joined but has not received the record yet. */
  voters(): KeyVoters | undefined;
  /**
   * Whether this node may accept a task for a new key as one of `voters`: they must be the current
   * voters, and not sealed.
   */
  isVoter(voters: readonly NodeId[]): boolean;
  isKnown(): boolean;
  /** Whether the record is on disk but cannot be read. */
  isDamaged(): boolean;
  /**
   * Makes this node the only voter. Used when there is no key space yet, or when it can no longer
   * decide anything because its voters were permanently removed or their votes are damaged.
   */
  take(): Promise<void>;
  isSealed(epoch: number): boolean;
  /** Stops accepting new keys in this epoch at once; resolves when that is on disk. */
  seal(epoch: number): Promise<void>;
  /** Restores the last sealed epoch at start-up; -1 if there is none. */
  loadSealed(epoch: number): void;
}

export function createKeySpace(deps: KeySpaceDeps): KeySpace {
  const { replica, ports, options } = deps;
  const id = keySpaceId(ports.hash);
  let sealedEpoch = -1;

  function current(): KeyVoters | undefined {
    const record = replica.live(id)?.published;
    if (record === undefined) return undefined;
    const takeover = lastSingleVoterEpoch(record.chain);
    return { epoch: epochOf(record), voters: votersOf(record), takeover };
  }

  return {
    id,
    voters: current,
    isVoter(voters) {
      const now = current();
      if (now === undefined || sealedEpoch >= now.epoch) return false;
      return now.voters.includes(options.nodeId) && sameData(now.voters, voters);
    },
    isKnown: () => replica.live(id) !== undefined,
    isDamaged: () => replica.damaged.has(id),
    take: () => take(deps),
    isSealed: (epoch) => sealedEpoch >= epoch,
    seal(epoch) {
      sealedEpoch = Math.max(sealedEpoch, epoch);
      return ports.store.write([
        { kind: "put", table: "meta", key: "keysSealed", value: sealedEpoch },
      ]);
    },
    loadSealed(epoch) {
      sealedEpoch = epoch;
    },
  };
}

async function take(deps: KeySpaceDeps): Promise<void> {
  const { replica, ports, votes } = deps;
  const id = keySpaceId(ports.hash);
  const existing = replica.live(id);
  const isNew = existing === undefined && !replica.damaged.delete(id);
  const record = existing?.working ?? newKeySpace(deps);
  if (!isNew) return takeOver(deps, record);
  const task = replica.begin(record);
  await votes.withMissingVote(record, (more) => replica.commit(task, record, { more }));
}

function newKeySpace({ ports, options, session }: KeySpaceDeps): TaskRecord {
  const self = options.nodeId;
  return firstRecord(ports.hash, {
    id: keySpaceId(ports.hash),
    origin: self,
    boot: session.boot,
    // The sequence numbers of tasks start at 1.
    seq: 0,
    createdAt: 0,
    spec,
    voters: [self],
  });
}
