import { sameData } from "../../../src/core/compare.ts";
import type { NodeId, TaskId } from "../../../src/core/ids.ts";
import { type TaskRecord, votersOf } from "../../../src/core/record/record.ts";
import type { RegisterState } from "../../../src/core/register/acceptor-state.ts";
import { hasGone } from "../../../src/core/register/gone.ts";
import { compareBallots, quorum, type Value } from "../../../src/core/register/value.ts";
import type { StoreOperation } from "../../../src/ports/store.ts";
import { createOracle, type Oracle } from "../../support/register-sim/oracle.ts";
import type { SimDisk } from "../host/sim-disk.ts";
import { Finding } from "./finding.ts";

/** Follows every vote to the disks, and knows from them alone what is decided. */
export interface Votes extends Pick<Oracle, "started" | "isClosed"> {
  /** @throws Violation, Finding */
  synced(node: NodeId, disk: SimDisk, operations: readonly StoreOperation[]): void;
  /** All that was voted there is gone: the disk is, or who it was. */
  voterLost(node: NodeId): void;
  /** Its vote on this task can't be read any more. */
  voteDamaged(node: NodeId, id: TaskId): void;
  forget(id: TaskId): void;
  /** A majority of its voters lost what they knew: nothing was promised about it any more. */
  isForgotten(id: TaskId): boolean;
  /**
   * What nodes may take for decided: what is, and a claim that rode on the Create. Where its origin
   * was interrupted, whoever voted for that one shows it until the voters are asked.
   */
  believable(id: TaskId): readonly Value[];
}

export function createVotes(): Votes {
  // How often a task may start is not only a matter of its register: the rules of starts say it.
  const oracle = createOracle(() => false);
  const latest = new Map<string, RegisterState>();
  /** By task; of its last epoch. */
  const voters = new Map<TaskId, readonly NodeId[]>();
  const lost = new Set<NodeId>();
  const damaged = new Set<string>();
  const forgotten = new Set<TaskId>();
  const firstClaims = new Map<TaskId, Value | undefined>();

  function look(id: TaskId, ids: readonly NodeId[]): void {
    const left = ids.filter((voter) => !lost.has(voter) && !damaged.has(`${voter} ${id}`));
    if (left.length < quorum(ids.length)) forgotten.add(id);
  }

  /** A schedule can create a run after the run's voters were lost, so that nobody votes on it. */
  function created(record: TaskRecord): void {
    if (!voters.has(record.id)) look(record.id, votersOf(record));
  }

  return {
    started(node, id, attempt) {
      if (!forgotten.has(id)) oracle.started(node, id, attempt);
    },
    forget: (id) => void forgotten.add(id),
    isForgotten: (id) => forgotten.has(id),
    voterLost(node) {
      lost.add(node);
      for (const [id, ids] of voters) look(id, ids);
    },
    voteDamaged(node, id) {
      damaged.add(`${node} ${id}`);
      look(id, voters.get(id) ?? [node]);
    },
    isClosed: oracle.isClosed,
    believable: (id) => oracle.valuesOf(id).concat(firstClaims.get(id) ?? []),
    synced(node, disk, operations) {
      for (const operation of operations) {
        if (operation.table === "task" && operation.kind === "put") created(operation.value);
        if (operation.table !== "register") continue;
        const place = `${node} ${operation.key}`;
        if (operation.kind === "delete") {
          latest.delete(place);
          continue;
        }
        const state = operation.value;
        if (forgotten.has(state.id)) continue;
        voters.set(state.id, state.voters);
        const before = latest.get(place);
        if (before !== undefined) checkStep(node, before, state);
        checkNotGone(node, disk, state);
        latest.set(place, state);
        const { round, node: proposer } = state.acceptedBallot;
        if (round === 0 && proposer === state.origin) firstClaims.set(state.id, state.accepted);
        oracle.voted(state);
        oracle.stored(node, state);
      }
    },
  };
}

/** I6: promises never shrink, and no vote is taken back. */
function checkStep(node: NodeId, before: RegisterState, state: RegisterState): void {
  const isLess =
    compareBallots(state.promised, before.promised) < 0 ||
    compareBallots(state.acceptedBallot, before.acceptedBallot) < 0;
  const isOther =
    compareBallots(state.acceptedBallot, before.acceptedBallot) === 0 &&
    before.accepted !== undefined &&
    !sameData(before.accepted, state.accepted);
  if (isLess || isOther) {
    throw new Finding("safety", `${node} takes back what it said about ${state.id} (I6)`);
  }
}

/** I6: what was collected never comes back; one batch may bring and collect it. */
function checkNotGone(node: NodeId, disk: SimDisk, register: RegisterState): void {
  const { id, epoch, origin, boot, seq } = register;
  if (disk.get("register", `${id}/${epoch}`) === undefined) return;
  if (!hasGone(disk.get("gone", origin) ?? {}, boot, seq)) return;
  throw new Finding("safety", `${node} votes on ${id}, which it had collected (I6)`);
}
