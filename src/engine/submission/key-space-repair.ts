import type { NodeId } from "../../core/ids.ts";
import { quorum } from "../../core/register/value.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { KeyVoters, KeySpace } from "../consensus/key-space.ts";
import type { Votes } from "../consensus/votes.ts";
import type { Members } from "../membership/members.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { Replica } from "../replica/replica.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";
import type { Merger } from "../replication/merge-records.ts";
import { moveKeySpace } from "./move-key-space.ts";
import { createPendingQueue } from "./pending-queue.ts";
import type { KeyedSubmitter } from "./submit-keyed.ts";

interface KeySpaceRepairDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly votes: Votes;
  readonly decisions: Decisions;
  readonly keySpace: KeySpace;
  readonly merger: Merger;
  readonly antiEntropy: AntiEntropy;
  readonly keyedSubmitter: KeyedSubmitter;
}

/**
 * Replaces voters of the key space that stay away, makes them three once three are fit, and settles
 * the submissions that wait for their keys.
 */
export interface KeySpaceRepair {
  /** To be called from time to time; at most one move is under way. */
  tick(): void;
}

const voterAwayMs = 60_000;
/** Each voter waits so much longer than the one before it: one mover is enough. */
const rankWaitMs = 5_000;
/** Whoever takes the key space waits so long for those that can't say all that they know. */
const learnMsMax = 40_000;

interface State {
  readonly deps: KeySpaceRepairDeps;

  isMoving: boolean;
  /** Since when the key space has been sealed, as far as this node has looked. */
  sealedSince: number | undefined;
  /** Since when it has been for this node to take the key space. */
  leftSince: number | undefined;
}

export function createKeySpaceRepair(deps: KeySpaceRepairDeps): KeySpaceRepair {
  const state: State = {
    deps,
    isMoving: false,
    sealedSince: undefined,
    leftSince: undefined,
  };
  const pending = createPendingQueue(deps);
  return {
    tick() {
      pending.tryAll();
      if (!state.isMoving) moveIfWanted(state);
    },
  };
}

function moveIfWanted(state: State): void {
  const { log } = state.deps.ports;
  const isLeft = isForThisNode(state.deps);
  if (!isLeft) state.leftSince = undefined;
  const work = isLeft ? take(state) : moveIfBetter(state);
  if (work === undefined) return;
  state.isMoving = true;
  work
    .catch((error: unknown) =>
      log.warn("the key space could not move", { reason: errorMessage(error) }),
    )
    .finally(() => {
      state.isMoving = false;
    });
}

function moveIfBetter(state: State): Promise<void> | undefined {
  const to = wantedVoters(state);
  return to === undefined ? undefined : move(state, to);
}

function wantedVoters(state: State): readonly NodeId[] | undefined {
  const { members, ports, options, keySpace } = state.deps;
  const now = state.deps.keySpace.voters();
  if (now === undefined || members.whyUndecided(now.voters) !== undefined) return undefined;
  const rank = now.voters.filter(members.isAlive).indexOf(options.nodeId);
  if (rank === -1) return undefined;
  const patienceMs = rank * rankWaitMs;
  const isSealed = keySpace.isSealed(now.epoch);
  const since = isSealed ? (state.sealedSince ?? ports.clock.monotonic()) : undefined;
  state.sealedSince = since;
  const isStuck = since !== undefined && ports.clock.monotonic() - since >= patienceMs;
  const gone = now.voters.filter((id) => (members.awayMs(id) ?? 0) >= voterAwayMs + patienceMs);
  const isWell = now.voters.length >= 3 && gone.length === 0;
  if (isWell && !isStuck) return undefined;
  const to = members.votersFor(keySpace.id, {}, new Set(gone));
  if (to.length >= 3) return to;
  return isStuck ? now.voters : undefined;
}

async function move({ deps }: State, to: readonly NodeId[]): Promise<void> {
  const { members, ports, replica, keySpace } = deps;
  const task = replica.live(keySpace.id);
  const now = deps.keySpace.voters();
  if (task === undefined || now === undefined) return;
  const isMoved = await moveKeySpace(deps, task, now, to);
  ports.log.info(isMoved ? "the key space has new voters" : "the key space could not move yet", {
    voters: to.map(members.nameOf),
  });
}

/**
 * Nobody brings along what keys have made, as in a move: it is learnt from all others first, or a
 * key would get a second task. One that is there and can't say all of it holds up keys for a while.
 */
async function take(state: State): Promise<void> {
  const { deps } = state;
  const { clock } = deps.ports;
  state.leftSince ??= clock.monotonic();
  const isPatient = clock.monotonic() - state.leftSince < learnMsMax;
  for (const peer of deps.members.others()) {
    if (!(await deps.antiEntropy.syncWith(peer)) && isPatient) return;
  }
  if (!isForThisNode(deps)) return;
  deps.ports.log.info("this node decides about keys from now on");
  await deps.keySpace.take();
}

/**
 * Nobody can decide about keys, and that is final: what operators removed never votes again. One
 * takes it, while all others are there to hear of it.
 */
function isForThisNode(deps: KeySpaceRepairDeps): boolean {
  const { members, session } = deps;
  if (session.isSyncing) return false;
  const now = deps.keySpace.voters();
  if (now !== undefined && isOnlyVoteLost(deps, now)) return members.areAllThere();
  const left = now?.voters.filter((id) => !members.isRetired(id)) ?? [];
  if (now !== undefined && left.length >= quorum(now.voters.length)) return false;
  return members.isFirstOfAll();
}

/** Whether this node decides alone, and its vote is damaged. */
function isOnlyVoteLost(
  { votes, keySpace, options }: KeySpaceRepairDeps,
  { epoch, voters }: KeyVoters,
): boolean {
  const isAlone = voters.length === 1 && voters[0] === options.nodeId;
  return isAlone && votes.get(keySpace.id, epoch) === undefined;
}
