import { supports } from "../../core/features.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { epochOf } from "../../core/record/chain.ts";
import { traitsOf } from "../../core/record/kind.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import type { Command } from "../../core/register/commands.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { givenUp, ownerAwayMs, whyOwnerRemoved } from "../../core/task/lost-owner.ts";
import { type Loop, createPeriodic } from "../base/lifecycle.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import { decideAfterClaim } from "../consensus/after-claim.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Runs } from "../execution/runs.ts";
import { seedVoters } from "../files/seed-voters.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import type { DraftResolver } from "../replication/drafts.ts";
import { homeToReturnTo } from "../replication/home-voter.ts";
import { isUnleased, moveVoters } from "../replication/move-voters.ts";
import type { KeySpaceRepair } from "../submission/key-space-repair.ts";
import { releaseOrphan } from "./orphans.ts";

interface FailoverDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly decisions: Decisions;
  readonly keySpace: KeySpace;
  readonly runs: Runs;
  readonly picker: Picker;
  readonly draftResolver: DraftResolver;
  readonly keySpaceRepair: KeySpaceRepair;
}

/**
 * Handles tasks whose owner or voters are unreachable: applies `on_lost`, and replaces voters that
 * do not return. It also gives a node that has returned its votes back. See "Lost nodes" and
 * "Changing voters" in docs/protocol.md.
 */
export type Failover = Loop;

const tickEveryMs = 2_000;
const replaceVoterAfterMs = 60_000;
/** Extra delay per voter rank, so that normally only one voter proposes a change. */
const rankDelayMs = 5_000;
/** Longer than a handoff, during which the node that stops still looks fit. */
const returnAfterMs = limits.handoffMsMax + 1_500;
/** Limits concurrent changes, so that recovery does not overload the cluster. */
const changesMax = 100;
/** How many of those may be moves. Moves can wait long for files and must not block lost tasks. */
const movesMax = 50;

/** The next tick continues where the previous one stopped. */
const tasksPerTickMax = 5_000;

interface State {
  readonly deps: FailoverDeps;
  /** Tasks with a change in flight. */
  readonly busy: Set<TaskId>;
  moves: number;
  /** Since when each record could have returned to its home (monotonic). */
  readonly returnableSince: WeakMap<LiveTask, number>;
  /** Position in the current pass over all live tasks. */
  cursor: Iterator<LiveTask>;
}

export function createFailover(deps: FailoverDeps): Failover {
  const state: State = {
    deps,
    busy: new Set(),
    moves: 0,
    returnableSince: new WeakMap(),
    cursor: [].values(),
  };
  return createPeriodic(deps.ports.clock, tickEveryMs, () => tick(state));
}

type Move = Extract<Command, { kind: "move" }>;

function tick(state: State): void {
  const { deps, busy } = state;
  const { session, replica, ports, picker, draftResolver, keySpaceRepair } = deps;
  if (session.phase !== "ready" || !session.isRecovered) return;
  const warn = (error: unknown): void =>
    ports.log.warn("failover step failed", { reason: errorMessage(error) });
  draftResolver.tick().catch(warn);
  keySpaceRepair.tick();
  for (let count = 0; count < tasksPerTickMax && busy.size < changesMax; count += 1) {
    const { value: task, done } = state.cursor.next();
    if (done === true) {
      state.cursor = replica.liveTasks()[Symbol.iterator]();
      return;
    }
    if (task.published === undefined || busy.has(task.id) || !traitsOf(task.working).failsOver)
      continue;
    const { decided } = task.working;
    const repair = startRepair(state, task);
    if (repair === undefined) continue;
    busy.add(task.id);
    repair
      .then(() => task.working.decided !== decided && picker.reconsider(task.id))
      .catch(warn)
      .finally(() => busy.delete(task.id));
  }
}

function startRepair(state: State, task: LiveTask): Promise<unknown> | undefined {
  const { deps } = state;
  const { value } = task.working.decided;
  const isOwn = isClaimedBy(value, deps.options.nodeId);
  if (isOwn && !deps.runs.has(task.id, value.n)) return releaseOrphan(deps, task);
  const command = commandFor(deps, task);
  if (command === undefined) return startReturn(state, task);
  if (command.kind === "move") return startMove(state, () => moveTo(deps, task, command));
  return value.phase === "CLAIMED"
    ? decideAfterClaim(deps, task, { command })
    : deps.decisions.decide(task, { command });
}

function startReturn(state: State, task: LiveTask): Promise<unknown> | undefined {
  const { deps, returnableSince } = state;
  const home = homeToReturnTo(deps, task.working);
  if (home === undefined) return void returnableSince.delete(task);
  const now = deps.ports.clock.monotonic();
  const since = returnableSince.get(task) ?? now;
  returnableSince.set(task, since);
  if (now - since < returnAfterMs) return undefined;
  return startMove(state, () => moveVoters(deps, task, [home]));
}

function startMove(state: State, move: () => Promise<unknown>): Promise<unknown> | undefined {
  if (state.moves >= movesMax) return undefined;
  state.moves += 1;
  return move().finally(() => {
    state.moves -= 1;
  });
}

async function moveTo(deps: FailoverDeps, task: LiveTask, command: Move): Promise<void> {
  const epoch = epochOf(task.working);
  if (!(await seedVoters(deps, task, command.to))) return;
  // The task may have been claimed meanwhile, and be running without the lease that three voters
  // need.
  if (deps.decisions.isBusy(task.id) || commandFor(deps, task)?.kind !== "move") return;
  await deps.decisions.decide(task, { command, epoch });
}

function commandFor(deps: FailoverDeps, { working }: LiveTask): Command | undefined {
  const { members, options } = deps;
  const voters = votersOf(working);
  if (!voters.includes(options.nodeId)) return undefined;
  if (!supports(working.decided.spec, options.features)) return undefined;
  if (members.whyUndecided(voters) !== undefined) return undefined;
  if (working.forced) return closingCommand(deps, working);
  const delayMs = ownRank(deps, voters) * rankDelayMs;
  const ownerCommand = lostOwnerCommand(deps, working, delayMs);
  if (ownerCommand !== undefined) return ownerCommand;
  const to = replacementVoters(deps, working, delayMs);
  return to === undefined ? undefined : { kind: "move", to };
}

/** This node's index among the live voters. It must be a voter itself. */
function ownRank({ members, options }: FailoverDeps, voters: readonly NodeId[]): number {
  return voters.filter((voter) => members.isAlive(voter)).indexOf(options.nodeId);
}

/** Closes the register of a task that an operator gave up while there was no quorum. */
function closingCommand({ ports }: FailoverDeps, { decided }: TaskRecord): Command | undefined {
  const { value } = decided;
  const at = ports.clock.now();
  if (value.phase === "OPEN") return { kind: "cancel", at };
  if (value.phase !== "CLAIMED") return undefined;
  const outcome = givenUp(at);
  return { kind: "giveup", n: value.n, why: "lost", outcome };
}

function lostOwnerCommand(
  { members, ports }: FailoverDeps,
  { decided }: TaskRecord,
  delayMs: number,
): Command | undefined {
  const { value, spec } = decided;
  if (value.phase !== "CLAIMED") return undefined;
  // A permanently removed owner cannot return, so skip the wait. The voters still enforce its
  // leases.
  const isRetired = members.isRetired(value.owner);
  if (spec.onLost === "hold" && !isRetired) return undefined;
  const awayMs = members.awayMs(value.owner);
  if (awayMs === undefined || awayMs < (isRetired ? 0 : ownerAwayMs) + delayMs) return undefined;
  const { n } = value;
  const at = ports.clock.now();
  const node = members.nameOf(value.owner);
  const reason = isRetired ? whyOwnerRemoved(node) : `${node} became unreachable while running it`;
  const outcome = { kind: "lost", at, reason, cause: "node-lost" } as const;
  if (spec.onLost === "rerun") return { kind: "retry", n, outcome };
  return { kind: "giveup", n, why: spec.onLost === "skip" ? "skipped" : "lost", outcome };
}

/**
 * New voters for a task that has fewer than three, or one that has been unreachable for too long.
 * Undefined if the current voters are fine or too few nodes are fit.
 */
function replacementVoters(
  { members }: FailoverDeps,
  record: TaskRecord,
  delayMs: number,
): readonly NodeId[] | undefined {
  const voters = votersOf(record);
  // The vote mover replaces departing voters.
  if (isUnleased(record) || voters.some(members.isDeparting)) return undefined;
  const unreachable = voters.filter(
    (voter) => (members.awayMs(voter) ?? 0) >= replaceVoterAfterMs + delayMs,
  );
  const isHealthy = voters.length >= 3 && unreachable.length === 0;
  if (isHealthy) return undefined;
  const to = members.votersFor(record.id, record.decided.spec, new Set(unreachable));
  return to.length < 3 ? undefined : to;
}
