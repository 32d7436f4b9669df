import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { RpcRequest } from "../../core/peer/rpc.ts";
import type { Command } from "../../core/register/commands.ts";
import { isInForce } from "../../core/register/in-force.ts";
import type { Reply, Request } from "../../core/register/messages.ts";
import type { ProposalResult, WholeChoice } from "../../core/register/proposal.ts";
import type { Content, MovedValue, Value } from "../../core/register/value.ts";
import { sleep } from "../../core/sleep.ts";
import { compareDecided, joinRecords } from "../../core/task/join.ts";
import { votersOf, type TaskRecord } from "../../core/task/record.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Random } from "../../ports/random.ts";
import type { StoreOperation } from "../../ports/store.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import { createKeyedQueue, type KeyedQueue } from "../base/keyed-queue.ts";
import type { Members } from "../membership/members.ts";
import { storeRecords } from "../membership/record-rpc.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import { runBallot } from "./ballot.ts";
import { isOnlyVoter } from "./only-voter.ts";
import { otherVoters } from "./other-voters.ts";
import { decideAlone } from "./single-voter.ts";
import type { Votes } from "./votes.ts";

/** A change of a task that is asked for, with what else goes to disk when it is decided. */
export interface ChangeRequest {
  readonly command: Command;
  /** What an edit brings. */
  readonly content?: Content;
  /** Unix milliseconds that a majority of the voters' clocks must have come to. */
  readonly notBefore?: number;
  /** What the record says beside the decided value. */
  amend?(record: TaskRecord): TaskRecord;
  readonly more?: readonly StoreOperation[];
}

/** What became of a wish; told once it is on disk here. */
export type ChangeResult =
  /** `applied` is false where the command came too late: `record` says what stands instead. */
  | { readonly kind: "decided"; readonly applied: boolean; readonly record: TaskRecord }
  /** A gate on time: nothing was changed, and later it may pass. */
  | { readonly kind: "refused"; readonly why: "early" | "leased" }
  /** Too few voters are there: nothing was changed, and nothing can be now. */
  | { readonly kind: "held"; readonly reason: string }
  /** Its voters did not agree in time: it may have been decided or not. */
  | { readonly kind: "undecided" }
  /** The voters have dropped the task after its retention. */
  | { readonly kind: "collected" };

/** Has changes of tasks decided by their voters, and keeps what was decided. */
export interface Decisions {
  /**
   * Where this node is the only voter the task's working record has changed when this returns, and
   * goes to disk with whatever else is written in this turn. @throws STORE_UNAVAILABLE
   */
  decide(task: LiveTask, change: ChangeRequest): Promise<ChangeResult>;
  /** Whether a change of the task is under way. */
  isBusy(id: TaskId): boolean;
  /** One question to a voter, which may be this node. */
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
  /** The greatest round seen of a register, for as long as its task is in memory. */
  readonly rounds: WeakMap<LiveTask, number>;
  readonly askVoter: Decisions["askVoter"];
}

/** How long a change is tried before its asker is told that nothing can be decided. */
const decideMsMax = 5_000;
/** Pauses between ballots: those of several proposers must come apart. */
const pauseMs = { first: 25, most: 800 };

export function createDecisions(deps: DecisionsDeps): Decisions {
  let question: RegisterRequest | undefined;
  const askVoter: Decisions["askVoter"] = async (voter, request, draft, waitMs) => {
    if (voter === deps.self) return deps.votes.answer(request, draft);
    // The voters are asked in a row, and with one question.
    if (question?.request !== request || question.draft !== draft) {
      question = { kind: "register", request, ...(draft === undefined ? {} : { draft }) };
    }
    const answer = await deps.members.rpc.call(voter, question, waitMs);
    return answer?.kind === "register" ? answer.reply : undefined;
  };
  const state: State = { deps, queue: createKeyedQueue(), rounds: new WeakMap(), askVoter };
  return {
    askVoter,
    isBusy: state.queue.isBusy,
    decide(task, change) {
      const isLone = isOnlyVoter(deps.self, task.working) && !state.queue.isBusy(task.id);
      const isMove = change.command.kind === "move";
      if (isLone && !isMove) return alone(state, task, change);
      return state.queue.run(task.id, () => together(state, task, change));
    },
    reset: state.queue.clear,
  };
}

function alone(state: State, task: LiveTask, change: ChangeRequest): Promise<ChangeResult> {
  const { self, boot, votes } = state.deps;
  const { working } = task;
  const register = votes.get(task.id, working.chain.length - 1);
  if (register === undefined) {
    return Promise.resolve({ kind: "held", reason: damagedVote });
  }
  const result = decideAlone({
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
    return state.queue.run(task.id, () => together(state, task, change));
  }
  const vote = result.applied ? [votes.cast(result.register)] : [];
  const epoch = working.chain.length - 1;
  return keep(
    state,
    task,
    { ...change, more: [...vote, ...(change.more ?? [])] },
    { ...result, epoch },
  );
}

/** Why a task whose only voter is this node can't be decided about. */
export const damagedVote = "this node's vote on it is damaged or missing";

/** Whether votes were asked for that may have decided a wish unheard. */
interface Asked {
  forVotes: boolean;
}

/** Once votes were asked for nobody may say any more that nothing was changed. */
async function together(
  state: State,
  task: LiveTask,
  change: ChangeRequest,
): Promise<ChangeResult> {
  const asked = { forVotes: false };
  const result = await tryBallots(state, task, change, asked);
  const saysUnchanged = result.kind === "held" || result.kind === "refused";
  return saysUnchanged && asked.forVotes ? { kind: "undecided" } : result;
}

async function tryBallots(
  state: State,
  task: LiveTask,
  change: ChangeRequest,
  asked: Asked,
): Promise<ChangeResult> {
  const { clock, random, members, replica } = state.deps;
  const until = clock.monotonic() + decideMsMax;
  const before = task.working.decided.value;
  for (let delayMs = pauseMs.first; ; delayMs = Math.min(delayMs * 2, pauseMs.most)) {
    const held = members.whyUndecided(votersOf(task.working));
    if (held !== undefined) return { kind: "held", reason: held };
    const epoch = task.working.chain.length - 1;
    const result = await ballot(state, task, change);
    noteVotes(asked, result);
    if (replica.live(task.id) !== task) return superseded(task, change, before);
    state.rounds.set(task, result.roundSeen);
    switch (result.kind) {
      case "decided":
        if (result.value.phase !== "MOVED") {
          const applied = isApplied(change, result, before);
          return keep(state, task, change, { ...result, applied, epoch });
        }
        if (await moveOn(state, task, epoch, result.value, result.spec)) {
          if (change.command.kind === "move") return moved(task, result.applied);
          continue;
        }
        break;
      case "refused":
        return result;
      case "collected":
        if (await isCollected(state, task)) return { kind: "collected" };
        break;
      case "empty":
      case "unknown":
        break;
    }
    if (clock.monotonic() >= until) return { kind: "undecided" };
    await sleep(clock, delayMs * (0.5 + random.float()));
    if (replica.live(task.id) !== task) return superseded(task, change, before);
  }
}

function noteVotes(asked: Asked, result: ProposalResult): void {
  asked.forVotes ||= result.kind === "unknown" && result.mayBeDecided === true;
}

/** Also where an earlier ballot of the wish was decided without this node hearing of it. */
function isApplied(
  { command }: ChangeRequest,
  { applied, value }: { readonly applied: boolean; readonly value: Value },
  before: Value,
): boolean {
  return applied || isInForce(command, value, before);
}

/**
 * It was closed meanwhile and left memory, or the store was read anew: this is no longer the task.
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

function ballot(state: State, task: LiveTask, change: ChangeRequest): Promise<ProposalResult> {
  const { self, boot, clock, votes, members } = state.deps;
  const { id, chain, fast, decided } = task.working;
  const epoch = chain.length - 1;
  const { voters = [], init } = chain[epoch] ?? {};
  const own = votes.get(id, epoch);
  const roundSeen = Math.max(state.rounds.get(task) ?? 0, own?.promised.round ?? 0);
  return runBallot(
    {
      clock,
      askVoter: (voter, request) => state.askVoter(voter, request, undefined, limits.answerMsMax),
      // Leases are granted by those who know of the claim.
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
      contents: contentsFor(task.working, change),
    },
  );
}

function contentsFor({ decided }: TaskRecord, { content }: ChangeRequest): readonly Content[] {
  const known = { hash: decided.value.specHash, spec: decided.spec };
  return content === undefined ? [known] : [known, content];
}

/** Keeps what was decided, unless the record knows of something later by now. */
async function keep(
  { deps: { replica } }: State,
  task: LiveTask,
  change: ChangeRequest,
  found: WholeChoice & { readonly epoch: number },
): Promise<ChangeResult> {
  const { working } = task;
  const { applied, value, spec, epoch } = found;
  const { decided } = working;
  const isNewer = compareDecided({ epoch, value }, decided) > 0;
  const known = isNewer ? { ...working, decided: { epoch, value, spec } } : working;
  const record = applied ? (change.amend?.(known) ?? known) : known;
  const more = applied ? (change.more ?? []) : [];
  if (record === working && more.length === 0) await task.committed;
  else {
    // What a read brings others have decided, and this node acts on it as on news.
    const isOwn = applied && change.command.kind !== "read";
    await replica.commit(task, record, { more, source: isOwn ? "local" : "quorum-read" });
  }
  return { kind: "decided", applied, record };
}

/**
 * Goes on at the epoch that a decided move leads to, as anyone may who finds it. A majority of its
 * voters has the task on disk before they count, and makes its registers from the record. False
 * where too few answered; if they are gone it goes on all the same, and is held with that reason.
 */
async function moveOn(
  state: State,
  task: LiveTask,
  epoch: number,
  { to, carry }: MovedValue,
  spec: TaskSpec,
): Promise<boolean> {
  const { votes, replica, members, self } = state.deps;
  const { working } = task;
  // Another node's word may have led on from there meanwhile: a move is followed once.
  if (working.chain.length - 1 > epoch) return true;
  const next: TaskRecord = {
    ...working,
    chain: [...working.chain, { voters: to, init: carry }],
    decided: { epoch: working.chain.length, value: carry, spec },
  };
  const { others, needed } = otherVoters(self, to);
  const holders = await awaitQuorum(others, needed, async (voter) => {
    const { ids, gone } = await storeRecords(members.rpc, voter, [next]);
    return ids.length + gone.length > 0;
  });
  if (holders.length < needed && members.whyUndecided(to) === undefined) return false;
  state.rounds.delete(task);
  await votes.withOwed(next, (more) =>
    // Others may have found it too, and have gone on from there.
    replica.commit(task, joinRecords(task.working, next).record, { more }),
  );
  return true;
}

/**
 * Voters that lack the register may only have missed its Create: with the record they make up for
 * it. Those who collected the task say so.
 */
async function isCollected({ deps: { members, self } }: State, task: LiveTask): Promise<boolean> {
  const { others } = otherVoters(self, votersOf(task.working));
  const answers = await Promise.all(
    others.map((voter) => storeRecords(members.rpc, voter, [task.working])),
  );
  return answers.filter(({ gone }) => gone.length > 0).length > others.length / 2;
}
