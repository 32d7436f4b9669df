import type { NodeId } from "../../core/ids.ts";
import { quorum } from "../../core/register/value.ts";
import { keySpaceId, keyVoters, takeKeySpace, type KeyVoters } from "../consensus/key-space.ts";
import { errorMessage, type EngineContext } from "../context.ts";
import { moveKeySpace, type Compare } from "./move-key-space.ts";
import { createPendingQueue } from "./pending-queue.ts";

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
  readonly context: EngineContext;
  readonly syncWith: Compare;
  isMoving: boolean;
  /** Since when the key space has been sealed, as far as this node has looked. */
  sealedSince: number | undefined;
  /** Since when it has been for this node to take the key space. */
  leftSince: number | undefined;
}

export function createKeySpaceRepair(context: EngineContext, syncWith: Compare): KeySpaceRepair {
  const state: State = {
    context,
    syncWith,
    isMoving: false,
    sealedSince: undefined,
    leftSince: undefined,
  };
  const pending = createPendingQueue(context);
  return {
    tick() {
      pending.tryAll();
      if (!state.isMoving) moveIfWanted(state);
    },
  };
}

function moveIfWanted(state: State): void {
  const { log } = state.context.ports;
  const isLeft = isForThisNode(state.context);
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
  const { members, ports, options, session } = state.context;
  const now = keyVoters(state.context);
  if (now === undefined || members.whyUndecided(now.voters) !== undefined) return undefined;
  const rank = now.voters.filter(members.isAlive).indexOf(options.nodeId);
  if (rank === -1) return undefined;
  const patienceMs = rank * rankWaitMs;
  const isSealed = session.keysSealed >= now.epoch;
  const since = isSealed ? (state.sealedSince ?? ports.clock.monotonic()) : undefined;
  state.sealedSince = since;
  const isStuck = since !== undefined && ports.clock.monotonic() - since >= patienceMs;
  const gone = now.voters.filter((id) => (members.awayMs(id) ?? 0) >= voterAwayMs + patienceMs);
  const isWell = now.voters.length >= 3 && gone.length === 0;
  if (isWell && !isStuck) return undefined;
  const to = members.votersFor(keySpaceId(ports.hash), new Set(gone));
  if (to.length >= 3) return to;
  return isStuck ? now.voters : undefined;
}

async function move({ context, syncWith }: State, to: readonly NodeId[]): Promise<void> {
  const { members, ports, replica } = context;
  const task = replica.live(keySpaceId(ports.hash));
  const now = keyVoters(context);
  if (task === undefined || now === undefined) return;
  const isMoved = await moveKeySpace(context, syncWith, task, now, to);
  ports.log.info(isMoved ? "the key space has new voters" : "the key space could not move yet", {
    voters: to.map(members.nameOf),
  });
}

/**
 * Nobody brings along what keys have made, as in a move: it is learnt from all others first, or a
 * key would get a second task. One that is there and can't say all of it holds up keys for a while.
 */
async function take(state: State): Promise<void> {
  const { context, syncWith } = state;
  const { clock } = context.ports;
  state.leftSince ??= clock.monotonic();
  const isPatient = clock.monotonic() - state.leftSince < learnMsMax;
  for (const peer of context.members.others()) {
    if (!(await syncWith(peer)) && isPatient) return;
  }
  if (!isForThisNode(context)) return;
  context.ports.log.info("this node decides about keys from now on");
  await takeKeySpace(context);
}

/**
 * Nobody can decide about keys, and that is final: what operators removed never votes again. One
 * takes it, while all others are there to hear of it.
 */
function isForThisNode(context: EngineContext): boolean {
  const { members, session } = context;
  if (session.isSyncing) return false;
  const now = keyVoters(context);
  if (now !== undefined && isOnlyVoteLost(context, now)) return members.areAllThere();
  const left = now?.voters.filter((id) => !members.isRetired(id)) ?? [];
  if (now !== undefined && left.length >= quorum(now.voters.length)) return false;
  return members.isFirstOfAll();
}

/** Whether this node decides alone, and its vote is damaged. */
function isOnlyVoteLost(
  { votes, ports, options }: EngineContext,
  { epoch, voters }: KeyVoters,
): boolean {
  const isAlone = voters.length === 1 && voters[0] === options.nodeId;
  return isAlone && votes.get(keySpaceId(ports.hash), epoch) === undefined;
}
