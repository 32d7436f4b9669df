import { backoffMs } from "../../core/backoff.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { RpcRequest } from "../../core/peer/rpc.ts";
import { currentEpoch, epochOf } from "../../core/record/chain.ts";
import { compareDecided, joinRecords } from "../../core/record/join.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import type { Command } from "../../core/register/commands.ts";
import { isInForce } from "../../core/register/in-force.ts";
import type { Reply, Request } from "../../core/register/messages.ts";
import type { PreparedBallot, ProposalResult, WholeChoice } from "../../core/register/proposal.ts";
import type { Content, MovedValue, Value } from "../../core/register/value.ts";
import { sleep } from "../../core/sleep.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Random } from "../../ports/random.ts";
import type { StoreOperation } from "../../ports/store.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import { createKeyedQueue, type KeyedQueue } from "../base/keyed-queue.ts";
import type { Members } from "../membership/members.ts";
import { storeRecords } from "../membership/record-rpc.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import { runBallot } from "./ballot.ts";
import { isCollected } from "./collected.ts";
import { shouldGiveUp, trackUncertainty, type Uncertainty } from "./giving-up.ts";
import { fetchMissedStart, type Starts, withStarts } from "./missed-start.ts";
import { isOnlyVoter } from "./only-voter.ts";
import { otherVoters } from "./other-voters.ts";
import { decideAsSingleVoter } from "./single-voter.ts";
import type { Votes } from "./votes.ts";

/** A proposed change to a task, and the other writes that go to disk with it if it is applied. */
export interface ChangeRequest {
  readonly command: Command;
  /** The new spec, for an edit. */
  readonly content?: Content;
  /** Unix milliseconds. The clocks of a quorum must have reached this time. */
  readonly notBefore?: number;
  /** For a move: the epoch whose voters it replaces. It is not applied to a later one. */
  readonly epoch?: number;
  /** Updates the record's other fields if the change is applied. */
  amend?(record: TaskRecord): TaskRecord;
  readonly more?: readonly StoreOperation[];
}

/** The result of a change. It is reported only after it is on this node's disk. */
export type ChangeResult =
  /** `applied` is false if the command's precondition failed. `record` has the current value. */
  | { readonly kind: "decided"; readonly applied: boolean; readonly record: TaskRecord }
  /** A time condition or a lease blocked the change. Nothing changed, and a retry may succeed. */
  | { readonly kind: "refused"; readonly why: "early" | "leased" }
  /** No quorum is reachable. Nothing changed. */
  | { readonly kind: "held"; readonly reason: string }
  /** The voters did not agree in time. The change may or may not have been decided. */
  | { readonly kind: "undecided" }
  /** The voters have deleted the task at the end of its retention period. */
  | { readonly kind: "collected" };

/** The proposer: has a task's voters decide each change, and stores the decision. */
export interface Decisions {
  /**
   * If this node is the only voter, the task's working record is updated synchronously, and is
   * written in one batch with the other writes of this event-loop turn.
   * @throws STORE_UNAVAILABLE
   */
  decide(task: LiveTask, change: ChangeRequest): Promise<ChangeResult>;
  /** Keeps the ballot that the voters promised with the claim on a Create. */
  keepPrepared(task: LiveTask, prepared: PreparedBallot): void;
  /** Whether a change to the task is in progress. */
  isBusy(id: TaskId): boolean;
  /** Sends one request to a voter, which may be this node. */
  askVoter(
    voter: NodeId,
    request: Request,
    draft: TaskRecord | undefined,
    waitMs: number,
  ): Promise<Reply | undefined>;
  reset(): void;
}

export interface DecisionsDeps {
  readonly self: NodeId;
  boot(): number;
  readonly clock: Clock;
  readonly random: Random;
  readonly replica: Replica;
  readonly votes: Votes;
  readonly members: Members;
}

type RegisterRequest = Extract<RpcRequest, { readonly kind: "register" }>;

interface State {
  readonly deps: DecisionsDeps;
  readonly queue: KeyedQueue<TaskId>;
  /** The highest round seen for each register, kept while its task is in memory. */
  readonly rounds: WeakMap<LiveTask, number>;
  /** Only in memory, and taken by the next ballot, so that none is used twice. */
  readonly prepared: WeakMap<LiveTask, PreparedBallot & { readonly epoch: number }>;
  readonly askVoter: Decisions["askVoter"];
}

/** How long a change is retried before it is reported as undecided. */
const decideMsMax = 5_000;
/** Backoff between ballots, so that competing proposers stop preempting each other. */
const ballotBackoffMs = { first: 25, max: 800 };

export function createDecisions(deps: DecisionsDeps): Decisions {
  let rpcRequest: RegisterRequest | undefined;
  const askVoter: Decisions["askVoter"] = async (voter, request, draft, waitMs) => {
    if (voter === deps.self) return deps.votes.answer(request, draft);
    // Consecutive calls with the same request share one object, so that it is encoded only once.
    if (rpcRequest?.request !== request || rpcRequest.draft !== draft) {
      rpcRequest = { kind: "register", request, ...(draft === undefined ? {} : { draft }) };
    }
    const response = await deps.members.rpc.call(voter, rpcRequest, waitMs);
    return response?.kind === "register" ? response.reply : undefined;
  };
  const state: State = {
    deps,
    queue: createKeyedQueue(),
    rounds: new WeakMap(),
    prepared: new WeakMap(),
    askVoter,
  };
  return {
    askVoter,
    keepPrepared: (task, promised) => keepPrepared(state, task, promised, 0),
    isBusy: state.queue.isBusy,
    decide(task, change) {
      const isSingleVoter = isOnlyVoter(deps.self, task.working) && !state.queue.isBusy(task.id);
      const isMove = change.command.kind === "move";
      if (isSingleVoter && !isMove) return decideLocally(state, task, change);
      return state.queue.run(task.id, () => decideByQuorum(state, task, change));
    },
    reset: state.queue.clear,
  };
}

function decideLocally(state: State, task: LiveTask, change: ChangeRequest): Promise<ChangeResult> {
  const { self, boot, votes } = state.deps;
  const { working } = task;
  const register = votes.get(task.id, epochOf(working));
  if (register === undefined) {
    return Promise.resolve({ kind: "held", reason: damagedVote });
  }
  const result = decideAsSingleVoter({
    self,
    boot: boot(),
    register,
    command: change.command,
    contents: contentsFor(working, change),
    ...(change.notBefore === undefined ? {} : { notBefore: change.notBefore }),
    context: votes.contextFor(task.id),
  });
  if (result.kind === "refused") return Promise.resolve(result);
  if (result.value.phase === "MOVED") {
    return state.queue.run(task.id, () => decideByQuorum(state, task, change));
  }
  const vote = result.applied ? [votes.cast(result.register)] : [];
  const epoch = epochOf(working);
  return storeDecision(
    state,
    task,
    { ...change, more: [...vote, ...(change.more ?? [])] },
    { ...result, epoch },
  );
}

/** The HELD reason for a task whose only voter is this node, if that vote cannot be read. */
export const damagedVote = "this node's vote on it is damaged or missing";

/**
 * After accept requests may have reached the voters, it is no longer safe to report that nothing
 * changed, so `held` and `refused` become `undecided`.
 */
async function decideByQuorum(
  state: State,
  task: LiveTask,
  change: ChangeRequest,
): Promise<ChangeResult> {
  const uncertainty = { mayBeDecided: false };
  const result = await tryBallots(state, task, change, uncertainty);
  const reportsUnchanged = result.kind === "held" || result.kind === "refused";
  return reportsUnchanged && uncertainty.mayBeDecided ? { kind: "undecided" } : result;
}

async function tryBallots(
  state: State,
  task: LiveTask,
  change: ChangeRequest,
  uncertainty: Uncertainty,
): Promise<ChangeResult> {
  const { clock, random, members, replica } = state.deps;
  const deadline = clock.monotonic() + decideMsMax;
  const before = task.working.decided.value;
  for (let waits = 0; ; waits += 1) {
    const early = resultWithoutBallot(members, task, change);
    if (early !== undefined) return early;
    const epoch = epochOf(task.working);
    const damaged = new Set<NodeId>();
    const result = await ballot(state, task, change, damaged);
    trackUncertainty(uncertainty, result);
    const starts = await fetchMissedStart(state.deps, task.working, result);
    if (replica.live(task.id) !== task) return superseded(task, change, before);
    state.rounds.set(task, result.roundSeen);
    switch (result.kind) {
      case "decided":
        if (result.value.phase !== "MOVED") {
          const applied = isApplied(change, result, before);
          keepPrepared(state, task, result.prepared, epoch);
          return storeDecision(state, task, change, { ...result, applied, epoch, starts });
        }
        if (await followMove(state, task, epoch, result.value, result.spec)) {
          if (change.command.kind === "move") return moved(task, result.applied);
          continue;
        }
        break;
      case "refused":
        return result;
      case "collected":
        if (await isCollected(state.deps, task)) return { kind: "collected" };
        break;
      case "empty":
      case "unknown":
        break;
    }
    const leftMs = deadline - clock.monotonic();
    if (shouldGiveUp(members, votersOf(task.working), damaged, leftMs))
      return { kind: "undecided" };
    await sleep(clock, backoffMs(ballotBackoffMs, waits) * (0.5 + random.float()));
    if (replica.live(task.id) !== task) return superseded(task, change, before);
  }
}

function keepPrepared(
  state: State,
  task: LiveTask,
  kept: PreparedBallot | undefined,
  epoch: number,
): void {
  if (kept !== undefined) state.prepared.set(task, { ...kept, epoch });
}

function resultWithoutBallot(
  members: Members,
  task: LiveTask,
  { epoch = Number.POSITIVE_INFINITY }: ChangeRequest,
): ChangeResult | undefined {
  if (epochOf(task.working) > epoch) return moved(task, false);
  const reason = members.whyUndecided(votersOf(task.working));
  return reason === undefined ? undefined : { kind: "held", reason };
}

/** Also true if an earlier ballot for this change was decided but this node missed the replies. */
function isApplied(
  { command }: ChangeRequest,
  { applied, value }: { readonly applied: boolean; readonly value: Value },
  before: Value,
): boolean {
  return applied || isInForce(command, value, before);
}

/**
 * The result if `task` is no longer the live object: it was closed and evicted from memory, or the
 * store was reloaded.
 */
async function superseded(
  task: LiveTask,
  { command }: ChangeRequest,
  before: Value,
): Promise<ChangeResult> {
  const { value } = task.working.decided;
  if (value.phase !== "CLOSED") return { kind: "undecided" };
  await task.committed;
  return { kind: "decided", applied: isInForce(command, value, before), record: task.working };
}

function moved(task: LiveTask, applied: boolean): ChangeResult {
  return { kind: "decided", applied, record: task.working };
}

function ballot(
  state: State,
  task: LiveTask,
  change: ChangeRequest,
  damaged: Set<NodeId>,
): Promise<ProposalResult> {
  const { self, boot, clock, votes, members } = state.deps;
  const { id, fast, decided } = task.working;
  const epoch = epochOf(task.working);
  const { voters = [], init } = currentEpoch(task.working) ?? {};
  const own = votes.get(id, epoch);
  // A claim's votes carry a promise of round 1 or higher, even if this voter missed them.
  const claimRound = Number(decided.value.phase === "CLAIMED");
  const roundSeen = Math.max(state.rounds.get(task) ?? 0, own?.promised.round ?? 0, claimRound);
  const prepared = state.prepared.get(task);
  state.prepared.delete(task);
  const isCurrent = prepared?.epoch === epoch && prepared.value.seq === decided.value.seq;
  return runBallot(
    {
      clock,
      roundTripMs: members.rpc.roundTripMs,
      async askVoter(voter, request) {
        const reply = await state.askVoter(voter, request, undefined, limits.answerMsMax);
        if (reply?.kind === "nack" && reply.why === "damaged") damaged.add(voter);
        return reply;
      },
      // Contact all voters of a `rerun` task: only a voter that knows the claim can grant a lease.
      ...(decided.spec.onLost === "rerun" ? {} : { quickestFirst: members.quickestFirst }),
    },
    {
      id,
      epoch,
      voters,
      ...(fast === undefined ? {} : { fast }),
      ...(init === undefined ? {} : { init }),
      self,
      boot: boot(),
      command: change.command,
      roundSeen,
      ...(change.notBefore === undefined ? {} : { notBefore: change.notBefore }),
      fastAllowed: !state.rounds.has(task) && roundSeen === 0 && decided.value.seq === 0,
      ...(isCurrent && { prepared }),
      contents: contentsFor(task.working, change),
    },
  );
}

function contentsFor({ decided }: TaskRecord, { content }: ChangeRequest): readonly Content[] {
  const known = { hash: decided.value.specHash, spec: decided.spec };
  return content === undefined ? [known] : [known, content];
}

/** Stores the decided value, unless the record already has a later one. */
async function storeDecision(
  { deps: { replica } }: State,
  task: LiveTask,
  change: ChangeRequest,
  found: WholeChoice & { readonly epoch: number; readonly starts?: Starts | undefined },
): Promise<ChangeResult> {
  const { working } = task;
  const { applied, value, spec, epoch } = found;
  const { decided } = working;
  const isNewer = compareDecided({ epoch, value }, decided) > 0;
  const newer = { ...working, decided: { epoch, value, spec } };
  const known = isNewer ? withStarts(newer, found.starts) : working;
  const record = applied ? (change.amend?.(known) ?? known) : known;
  const more = applied ? (change.more ?? []) : [];
  if (record === working && more.length === 0) await task.committed;
  else {
    // A quorum read returns a value that another node decided, so handle it like a remote update.
    const isOwn = applied && change.command.kind !== "read";
    await replica.commit(task, record, { more, source: isOwn ? "local" : "quorum-read" });
  }
  return { kind: "decided", applied, record };
}

/**
 * Advances the record to the epoch after a decided move. Any node that finds the move may do this.
 * It first stores the record on a quorum of the new voters, which create their registers from it.
 * Returns false if too few respond although a quorum seems alive. If a quorum is known to be
 * unreachable, it advances anyway, and the task is then HELD for that reason.
 */
async function followMove(
  state: State,
  task: LiveTask,
  epoch: number,
  { to, carry }: MovedValue,
  spec: TaskSpec,
): Promise<boolean> {
  const { votes, replica, members, self } = state.deps;
  const { working } = task;
  // A remote update may already have advanced the epoch. Follow each move only once.
  if (epochOf(working) > epoch) return true;
  const next: TaskRecord = {
    ...working,
    chain: [...working.chain, { voters: to, init: carry }],
    decided: { epoch: epochOf(working) + 1, value: carry, spec },
  };
  const { others, needed } = otherVoters(self, to);
  const holders = await awaitQuorum(others, needed, async (voter) => {
    const { ids, gone } = await storeRecords(members.rpc, voter, [next]);
    return ids.length + gone.length > 0;
  });
  if (holders.length < needed && members.whyUndecided(to) === undefined) return false;
  state.rounds.delete(task);
  await votes.withMissingVote(next, (more) =>
    // Merge, because other nodes may have followed the same move and made later decisions.
    replica.commit(task, joinRecords(task.working, next).record, { more }),
  );
  return true;
}
