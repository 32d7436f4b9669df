import { supports } from "../../core/features.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import type { Command } from "../../core/register/commands.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { traitsOf } from "../../core/task/kind.ts";
import { givenUpReason, ownerAwayMs } from "../../core/task/lost-owner.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import { type Loop, createPeriodic } from "../base/lifecycle.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import { decideAfterClaim } from "../consensus/after-claim.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Runs } from "../execution/runs.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import type { DraftResolver } from "../replication/drafts.ts";
import { seedVoters } from "../replication/seed-voters.ts";
import type { KeySpaceRepair } from "../submission/key-space-repair.ts";
import { releaseOrphan } from "./orphans.ts";

interface FailoverDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly decisions: Decisions;
  readonly runs: Runs;
  readonly picker: Picker;
  readonly draftResolver: DraftResolver;
  readonly keySpaceRepair: KeySpaceRepair;
}

/**
 * Looks after tasks whose owner or voters are gone: what may run again runs again, what may be
 * skipped is skipped, and voters that stay away are replaced (PROTOCOL sections 7 and 9).
 */
export type Failover = Loop;

const lookEveryMs = 2_000;
/** How long a voter is dead before it is replaced. */
const voterAwayMs = 60_000;
/** Each voter waits so much longer than the one before it: one proposer is enough. */
const rankWaitMs = 5_000;
/** Changes under way at once: healing must not become a storm. */
const changesMax = 100;
/** Of these, moves: they may wait long for files, and lost tasks must not wait for them. */
const movesMax = 50;

/** Tasks looked at in one look: the next one goes on from there. */
const tasksMax = 5_000;

interface State {
  readonly deps: FailoverDeps;
  /** Those that a change is under way for. */
  readonly busy: Set<TaskId>;
  moves: number;
  /** What is left of this round through all tasks. */
  rest: Iterator<LiveTask>;
}

export function createFailover(deps: FailoverDeps): Failover {
  const state: State = { deps, busy: new Set(), moves: 0, rest: [].values() };
  return createPeriodic(deps.ports.clock, lookEveryMs, () => tick(state));
}

type Move = Extract<Command, { kind: "move" }>;

function tick(state: State): void {
  const { deps, busy } = state;
  const { session, replica, ports, picker, draftResolver, keySpaceRepair } = deps;
  if (session.phase !== "ready" || !session.isRecovered) return;
  const warn = (error: unknown): void =>
    ports.log.warn("a task could not be looked after", { reason: errorMessage(error) });
  draftResolver.tick().catch(warn);
  keySpaceRepair.tick();
  for (let count = 0; count < tasksMax && busy.size < changesMax; count += 1) {
    const { value: task, done } = state.rest.next();
    if (done === true) {
      state.rest = replica.liveTasks()[Symbol.iterator]();
      return;
    }
    if (task.published === undefined || busy.has(task.id) || !traitsOf(task.working).failsOver)
      continue;
    const care = careFor(state, task);
    if (care === undefined) continue;
    busy.add(task.id);
    care
      .then(() => picker.reconsider(task.id))
      .catch(warn)
      .finally(() => busy.delete(task.id));
  }
}

function careFor(state: State, task: LiveTask): Promise<unknown> | undefined {
  const { deps } = state;
  const { value } = task.working.decided;
  const isOwn = isClaimedBy(value, deps.options.nodeId);
  if (isOwn && !deps.runs.has(task.id, value.n)) return releaseOrphan(deps, task);
  const command = commandFor(deps, task);
  if (command === undefined) return undefined;
  if (command.kind === "move") return moveInTurn(state, task, command);
  return value.phase === "CLAIMED"
    ? decideAfterClaim(deps, task, { command })
    : deps.decisions.decide(task, { command });
}

function moveInTurn(state: State, task: LiveTask, command: Move): Promise<void> | undefined {
  if (state.moves >= movesMax) return undefined;
  state.moves += 1;
  return moveTo(state.deps, task, command).finally(() => {
    state.moves -= 1;
  });
}

async function moveTo(deps: FailoverDeps, task: LiveTask, command: Move): Promise<void> {
  if (!(await seedVoters(deps, task, command.to))) return;
  // Meanwhile it may have been claimed, and run without the lease that three voters want.
  if (deps.decisions.isBusy(task.id) || commandFor(deps, task)?.kind !== "move") return;
  await deps.decisions.decide(task, { command });
}

function commandFor(deps: FailoverDeps, { working }: LiveTask): Command | undefined {
  const { members, options } = deps;
  const voters = votersOf(working);
  if (!voters.includes(options.nodeId)) return undefined;
  if (!supports(working.decided.spec, options.features)) return undefined;
  if (members.whyUndecided(voters) !== undefined) return undefined;
  if (working.forced) return closingCommand(deps, working);
  const patienceMs = ownRank(deps, voters) * rankWaitMs;
  const afterOwner = lostOwnerCommand(deps, working, patienceMs);
  if (afterOwner !== undefined) return afterOwner;
  const to = betterVoters(deps, working, patienceMs);
  return to === undefined ? undefined : { kind: "move", to };
}

/** The place of this node, itself a voter, among the voters that are there. */
function ownRank({ members, options }: FailoverDeps, voters: readonly NodeId[]): number {
  return voters.filter((voter) => members.isAlive(voter)).indexOf(options.nodeId);
}

/** What an operator gave up while nothing could be decided is closed once that can be. */
function closingCommand({ ports }: FailoverDeps, { decided }: TaskRecord): Command | undefined {
  const { value } = decided;
  const at = ports.clock.now();
  if (value.phase === "OPEN") return { kind: "cancel", at };
  if (value.phase !== "CLAIMED") return undefined;
  const outcome = { kind: "lost", at, reason: givenUpReason } as const;
  return { kind: "giveup", n: value.n, why: "lost", outcome };
}

function lostOwnerCommand(
  { members, ports }: FailoverDeps,
  { decided }: TaskRecord,
  patienceMs: number,
): Command | undefined {
  const { value, spec } = decided;
  if (value.phase !== "CLAIMED") return undefined;
  // Nobody waits for a node that was removed for good, but for its leases, which voters see to.
  const isRetired = members.isRetired(value.owner);
  if (spec.onLost === "hold" && !isRetired) return undefined;
  const awayMs = members.awayMs(value.owner);
  if (awayMs === undefined || awayMs < (isRetired ? 0 : ownerAwayMs) + patienceMs) return undefined;
  const { n } = value;
  const at = ports.clock.now();
  const reason = `${members.nameOf(value.owner)} went away while it ran there`;
  const outcome = { kind: "lost", at, reason } as const;
  if (spec.onLost === "rerun") return { kind: "retry", n, outcome };
  return { kind: "giveup", n, why: spec.onLost === "skip" ? "skipped" : "lost", outcome };
}

/**
 * Three voters where there were fewer, or others in the place of one that stays away; undefined
 * where the task is well off as it is, or nobody better is there.
 */
function betterVoters(
  { members }: FailoverDeps,
  record: TaskRecord,
  patienceMs: number,
): readonly NodeId[] | undefined {
  const voters = votersOf(record);
  const { value, spec } = record.decided;
  // It runs without a lease, since nobody else could let another attempt follow.
  const isUnleased = voters.length === 1 && value.phase === "CLAIMED" && spec.onLost === "rerun";
  if (isUnleased && voters[0] === value.owner) return undefined;
  const gone = voters.filter((voter) => (members.awayMs(voter) ?? 0) >= voterAwayMs + patienceMs);
  const isWell = voters.length >= 3 && gone.length === 0;
  if (isWell) return undefined;
  const to = members.votersFor(record.id, spec, new Set(gone));
  return to.length < 3 ? undefined : to;
}
