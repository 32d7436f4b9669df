import type { NodeId, TaskId } from "../../core/ids.ts";
import { needsKey } from "../../core/placement/eligible.ts";
import { rankOf } from "../../core/placement/rank.ts";
import type { ClaimTurn, WaitingTask } from "../../core/placement/ready-queue.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";

interface ClaimOrderDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

/** Whose turn it is to take a waiting task, among the live nodes that could run it. */
export interface ClaimOrder {
  turnOf(task: WaitingTask): ClaimTurn;
  /** Milliseconds until the next `later` of the last look becomes `due`; undefined: none was. */
  nextIn(): number | undefined;
  /** Before each look. */
  reset(): void;
  /** The task waits no longer. */
  forget(id: TaskId): void;
  clear(): void;
}

/** Each rank waits so much longer than the one before, so that claims are rarely contended. */
const rankWaitMs = 250;
const rankWaitMsMax = 5_000;

interface Place {
  /** Monotonic milliseconds from which this node may take it. */
  readonly from: number;
  /** Of the members, when it was computed. */
  readonly version: number;
  readonly seenAt: number;
}

export function createClaimOrder({ ports, options, members }: ClaimOrderDeps): ClaimOrder {
  const { clock, hash } = ports;
  const places = new Map<TaskId, Place>();
  /** Who could run what, by needs, as of one version of the members. */
  let eligible = new Map<string, readonly NodeId[]>();
  let eligibleVersion = -1;
  let next = Number.POSITIVE_INFINITY;

  function runners(task: WaitingTask): readonly NodeId[] {
    const version = members.version();
    if (version !== eligibleVersion) {
      eligible = new Map();
      eligibleVersion = version;
    }
    const key = needsKey(task.needs);
    const known = eligible.get(key) ?? members.eligible(task.needs);
    eligible.set(key, known);
    return known;
  }

  function placeOf(task: WaitingTask): Place {
    const known = places.get(task.id);
    const version = members.version();
    if (known?.version === version) return known;
    const seenAt = known?.seenAt ?? clock.monotonic();
    const rank = rankFor(task);
    const from = rank === 0 ? 0 : seenAt + Math.min(rank * rankWaitMs, rankWaitMsMax);
    const place = { from, version, seenAt };
    places.set(task.id, place);
    return place;
  }

  /** Where its origin named a node for the first claim, that one goes before all others. */
  function rankFor(task: WaitingTask): number {
    const nodes = runners(task);
    const { fast } = task;
    if (fast === options.nodeId) return 0;
    const isNamed = fast !== undefined && nodes.includes(fast);
    return rankOf(hash, task.id, options.nodeId, nodes) + (isNamed ? 1 : 0);
  }

  return {
    turnOf(task) {
      if (members.isAlone()) return "first";
      const { from } = placeOf(task);
      if (from === 0) return "first";
      const left = from - clock.monotonic();
      if (left <= 0) return "due";
      next = Math.min(next, left);
      return "later";
    },
    nextIn: () => (next === Number.POSITIVE_INFINITY ? undefined : next),
    reset() {
      next = Number.POSITIVE_INFINITY;
    },
    forget: (id) => places.delete(id),
    clear: () => places.clear(),
  };
}
