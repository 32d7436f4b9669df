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
import { homeToReturnTo } from "../replication/home-voter.ts";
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
 * Maintains the key space: replaces voters that depart or stay unreachable, grows it to three
 * voters once three nodes are fit, and retries pending submissions.
 */
export interface KeySpaceRepair {
  /** Call periodically. At most one move runs at a time. */
  tick(): void;
  /** Moves the key space now, for a handoff. Logs a failure instead of throwing. */
  moveTo(voters: readonly NodeId[]): Promise<void>;
}

const replaceVoterAfterMs = 60_000;
/** Extra delay per voter rank, so that normally only one voter proposes the move. */
const rankDelayMs = 5_000;
/** How long a takeover waits for a complete sync with every peer before it proceeds anyway. */
const takeoverSyncMsMax = 40_000;

interface State {
  readonly deps: KeySpaceRepairDeps;
  isMoving: boolean;
  /** When this node first saw the key space sealed (monotonic). */
  sealedSince: number | undefined;
  /** When this node first saw that a voter is departing (monotonic). */
  departingSince: number | undefined;
  /** When this node first found that it should take over the key space (monotonic). */
  takeoverSince: number | undefined;
}

export function createKeySpaceRepair(deps: KeySpaceRepairDeps): KeySpaceRepair {
  const state: State = {
    deps,
    isMoving: false,
    sealedSince: undefined,
    departingSince: undefined,
    takeoverSince: undefined,
  };
  const pending = createPendingQueue(deps);
  return {
    tick() {
      pending.tryAll();
      if (!state.isMoving) repairIfNeeded(state);
    },
    moveTo: (voters) => move(state, voters).catch((error: unknown) => warn(deps, error)),
  };
}

function warn({ ports }: KeySpaceRepairDeps, error: unknown): void {
  ports.log.warn("could not move the key space", { reason: errorMessage(error) });
}

function repairIfNeeded(state: State): void {
  const needsTakeover = shouldTakeOver(state.deps);
  if (!needsTakeover) state.takeoverSince = undefined;
  const work = needsTakeover ? takeOver(state) : moveIfNeeded(state);
  if (work === undefined) return;
  state.isMoving = true;
  work
    .catch((error: unknown) => warn(state.deps, error))
    .finally(() => {
      state.isMoving = false;
    });
}

function moveIfNeeded(state: State): Promise<void> | undefined {
  const to = targetVoters(state);
  return to === undefined ? undefined : move(state, to);
}

function targetVoters(state: State): readonly NodeId[] | undefined {
  const { members, ports, options, keySpace } = state.deps;
  const current = state.deps.keySpace.voters();
  if (current === undefined || members.whyUndecided(current.voters) !== undefined) return undefined;
  const rank = current.voters.filter(members.isAlive).indexOf(options.nodeId);
  if (rank === -1) return undefined;
  const delayMs = rank * rankDelayMs;
  const isSealed = keySpace.isSealed(current.epoch);
  const since = isSealed ? (state.sealedSince ?? ports.clock.monotonic()) : undefined;
  state.sealedSince = since;
  const isStuck = since !== undefined && ports.clock.monotonic() - since >= delayMs;
  const successors = successorsIfDue(state, current);
  if (successors !== undefined) return successors.length > 0 ? successors : undefined;
  const unreachable = current.voters.filter(
    (id) => (members.awayMs(id) ?? 0) >= replaceVoterAfterMs + delayMs,
  );
  const isHealthy = current.voters.length >= 3 && unreachable.length === 0;
  if (isHealthy && !isStuck) return undefined;
  const to = members.votersFor(keySpace.id, {}, new Set(unreachable));
  if (to.length >= 3) return to;
  return isStuck ? current.voters : homeVoters(state.deps);
}

function homeVoters(deps: KeySpaceRepairDeps): readonly NodeId[] | undefined {
  const record = deps.replica.live(deps.keySpace.id)?.working;
  const home = record && homeToReturnTo(deps, record);
  return home && [home];
}

/**
 * Undefined if no voter is departing or no node could take over, and empty while it is another
 * voter's turn.
 */
function successorsIfDue(state: State, { voters }: KeyVoters): readonly NodeId[] | undefined {
  const { members, ports, options, replica, keySpace } = state.deps;
  const now = ports.clock.monotonic();
  const record = replica.live(keySpace.id)?.working;
  state.departingSince = voters.some(members.isDeparting)
    ? (state.departingSince ?? now)
    : undefined;
  if (state.departingSince === undefined || record === undefined) return undefined;
  const before = voters.slice(0, voters.indexOf(options.nodeId)).filter(members.isAlive);
  if (now - state.departingSince < before.length * rankDelayMs) return [];
  const to = members.successors(record);
  return to.length > 0 ? to : undefined;
}

async function move({ deps }: State, to: readonly NodeId[]): Promise<void> {
  const { members, ports, replica, keySpace } = deps;
  const task = replica.live(keySpace.id);
  const current = deps.keySpace.voters();
  if (task === undefined || current === undefined) return;
  const isMoved = await moveKeySpace(deps, task, current, to);
  ports.log.info(
    isMoved ? "moved the key space to new voters" : "could not move the key space yet; will retry",
    {
      voters: to.map(members.nameOf),
    },
  );
}

/**
 * Takes over the key space. Unlike in a move, no quorum of old voters passes on the keys in use, so
 * this node first syncs with every peer. Otherwise a key could get a second task. A live peer whose
 * sync keeps failing delays the takeover by at most `takeoverSyncMsMax`.
 */
async function takeOver(state: State): Promise<void> {
  const { deps } = state;
  const { clock } = deps.ports;
  state.takeoverSince ??= clock.monotonic();
  // Two voters with damaged votes do not know of each other. The later one finds the work done.
  if (clock.monotonic() - state.takeoverSince < takeoverDelayMs(deps)) return;
  const requiresFullSync = clock.monotonic() - state.takeoverSince < takeoverSyncMsMax;
  // A member that this node has not heard of may have the key space, or a newer one.
  if (requiresFullSync && !deps.members.isListComplete()) return;
  for (const peer of deps.members.others()) {
    if (!(await deps.antiEntropy.syncWith(peer)) && requiresFullSync) return;
  }
  if (!shouldTakeOver(deps)) return;
  deps.ports.log.info("taking over the key space");
  await deps.keySpace.take();
}

function takeoverDelayMs(deps: KeySpaceRepairDeps): number {
  const current = deps.keySpace.voters();
  if (current === undefined || !isNeededVoteLost(deps, current)) return 0;
  return current.voters.filter(deps.members.isAlive).indexOf(deps.options.nodeId) * rankDelayMs;
}

/**
 * True if the key space has permanently lost its quorum (a removed node never votes again) and this
 * node should take it over. Only one node does so, and only while all others are reachable and will
 * learn of it.
 */
function shouldTakeOver(deps: KeySpaceRepairDeps): boolean {
  const { members, session } = deps;
  if (session.isSyncing || members.isAnyStopped()) return false;
  const current = deps.keySpace.voters();
  if (current !== undefined && isNeededVoteLost(deps, current)) return members.areAllAlive();
  const remaining = current?.voters.filter((id) => !members.isRetired(id)) ?? [];
  if (current !== undefined && remaining.length >= quorum(current.voters.length)) return false;
  return members.isFirstOfAll();
}

/** Whether this node's vote is damaged, and no quorum is possible without it. */
function isNeededVoteLost(
  { votes, keySpace, options, members }: KeySpaceRepairDeps,
  { epoch, voters }: KeyVoters,
): boolean {
  const remaining = voters.filter((id) => !members.isRetired(id));
  const isNeeded = remaining.includes(options.nodeId) && remaining.length === quorum(voters.length);
  return isNeeded && votes.get(keySpace.id, epoch) === undefined;
}
