import { supports } from "../../core/features.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { recountDelayMs } from "../../core/membership/removal.ts";
import { votersOf, type TaskRecord, startingFiles } from "../../core/record/record.ts";
import type { Loop } from "../base/lifecycle.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import { moveVoters } from "../replication/move-voters.ts";
import type { KeySpaceRepair } from "../submission/key-space-repair.ts";
import { movableRecords } from "./held-votes.ts";

interface VoteMoverDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly decisions: Decisions;
  readonly keySpace: KeySpace;
  readonly picker: Picker;
  readonly keySpaceRepair: KeySpaceRepair;
}

/** Keeps nodes that are marked together from handing their votes to each other. */
const firstScanAfterMs = 200;
const idleEveryMs = 2_000;
/** After this long without progress, every voter proposes, not only the one whose turn it is. */
const stalledAfterMs = 5_000;
/** How long records wait for the key space, whose move needs a sync that they would slow down. */
const keysFirstMsMax = 3_000;

interface State {
  readonly deps: VoteMoverDeps;
  /** The records that this node has yet to try in the current pass, by whether they have files. */
  queues: readonly [plain: LiveTask[], withFiles: LiveTask[]];
  readonly moving: Set<TaskId>;
  movingFiles: number;
  departing: readonly NodeId[];
  /** When `departing` last changed (monotonic). */
  changedAt: number;
  /** The number of movable records at the last scan, and when it last changed (monotonic). */
  backlog: number;
  progressAt: number;
  cancel: (() => void) | undefined;
}

/**
 * Moves the votes of leaving, sleeping and removed nodes to the others. It keeps no state on disk:
 * the members' flags and the records say what is left to do.
 * @see docs/protocol.md#changing-voters
 */
export function createVoteMover(deps: VoteMoverDeps): Loop {
  const state: State = {
    deps,
    queues: [[], []],
    moving: new Set(),
    movingFiles: 0,
    departing: [],
    changedAt: 0,
    backlog: 0,
    progressAt: 0,
    cancel: undefined,
  };
  let unsubscribe: (() => void) | undefined;
  return {
    start() {
      unsubscribe = deps.members.onChange(() => noticeDepartures(state));
      noticeDepartures(state);
    },
    stop() {
      unsubscribe?.();
      state.cancel?.();
    },
  };
}

function noticeDepartures(state: State): void {
  const { members, ports } = state.deps;
  const departing = members
    .all()
    .map(({ member }) => member.id)
    .filter(members.isDeparting);
  if (departing.join() === state.departing.join()) return;
  state.departing = departing;
  state.changedAt = ports.clock.monotonic();
  state.progressAt = state.changedAt;
  state.queues = [[], []];
  schedule(state, firstScanAfterMs);
}

function schedule(state: State, delayMs: number): void {
  state.cancel?.();
  if (state.departing.length === 0) return;
  state.cancel = state.deps.ports.clock.after(delayMs, () => {
    schedule(state, tick(state) ? recountDelayMs(state.backlog) : idleEveryMs);
  });
}

/** Returns whether the next tick should follow soon. */
function tick(state: State): boolean {
  const { session, members, keySpace, keySpaceRepair, ports } = state.deps;
  if (session.phase !== "ready" || !session.isRecovered) return false;
  const now = ports.clock.monotonic();
  const keyVoters = keySpace.voters()?.voters ?? [];
  if (keyVoters.some(members.isDeparting) && now - state.changedAt < keysFirstMsMax) {
    keySpaceRepair.tick();
    if (members.whyUndecided(keyVoters) === undefined) return true;
  }
  if (state.queues[0].length === 0) scan(state, now);
  else state.progressAt = now;
  startMoves(state);
  return state.backlog > 0 && now - state.progressAt < stalledAfterMs;
}

function scan(state: State, now: number): void {
  const { deps } = state;
  const movable = movableRecords(deps, new Set(state.departing));
  if (movable.length !== state.backlog) state.progressAt = now;
  state.backlog = movable.length;
  const isStalled = now - state.progressAt >= stalledAfterMs;
  const own = movable.filter(({ id, working, isHandingOver }) => {
    if (state.moving.has(id) || isHandingOver === true) return false;
    if (!supports(working.decided.spec, deps.options.features)) return false;
    const self = deps.options.nodeId;
    return (isStalled && votersOf(working).includes(self)) || proposerOf(deps, working) === self;
  });
  // Queues are taken from the end, so the oldest task moves first.
  own.reverse();
  state.queues = [own.filter((task) => !hasFiles(task)), own.filter(hasFiles)];
}

function hasFiles({ working }: LiveTask): boolean {
  return startingFiles(working).length > 0;
}

/**
 * The node that moves a record: a voter that stays, or else one that leaves. If no voter is
 * alive, another node does. The id spreads the records over equal choices.
 */
function proposerOf({ members, options }: VoteMoverDeps, record: TaskRecord): NodeId | undefined {
  const voters = votersOf(record);
  if (voters.length === 1) return voters[0];
  const able = voters.filter(members.isAlive);
  const staying = able.filter((id) => !members.isDeparting(id));
  const choices =
    [staying, able].find(({ length }) => length > 0) ??
    [options.nodeId, ...members.others()].toSorted();
  return choices[Number.parseInt(record.id.slice(-4), 16) % choices.length];
}

/** Copying files can take minutes, so those moves get only half of the slots. */
function startMoves(state: State): void {
  const [plain, withFiles] = state.queues;
  while (state.moving.size < limits.voteMovesMax && state.deps.session.phase === "ready") {
    const hasFileSlot = state.movingFiles < limits.voteMovesMax / 2;
    const task = plain.pop() ?? (hasFileSlot ? withFiles.pop() : undefined);
    if (task === undefined) return;
    if (needsMove(state, task)) void move(state, task);
  }
}

/** The record may have changed since the scan. */
function needsMove({ deps, moving }: State, task: LiveTask): boolean {
  const voters = votersOf(task.working);
  if (moving.has(task.id) || deps.replica.live(task.id) !== task) return false;
  if (voters.length === 1 && voters[0] !== deps.options.nodeId) return false;
  return voters.some(deps.members.isDeparting);
}

async function move(state: State, task: LiveTask): Promise<void> {
  const { deps } = state;
  const files = Number(hasFiles(task));
  state.moving.add(task.id);
  state.movingFiles += files;
  try {
    const { decided } = task.working;
    await moveVoters(deps, task, deps.members.successors(task.working));
    // A move that keeps failing must not cut short the backoff of a claim that fails too.
    if (task.working.decided !== decided) deps.picker.reconsider(task.id);
  } catch (error) {
    deps.ports.log.warn("could not move a vote", { task: task.id, reason: errorMessage(error) });
  }
  state.moving.delete(task.id);
  state.movingFiles -= files;
  startMoves(state);
}
