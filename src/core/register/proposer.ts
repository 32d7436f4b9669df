import type { NodeId } from "../ids.ts";
import { apply, endsAttempt, type Command } from "./commands.ts";
import type { AcceptRequest, Ack, Nack, PrepareRequest, Reply } from "./messages.ts";
import type {
  Accepting,
  Answers,
  Choice,
  Phase,
  ProposalEffect,
  ProposalEvent,
  ProposalInput,
  ProposalResult,
  ProposalState,
  ProposalStep,
} from "./proposal.ts";
import {
  compareBallots,
  fastBallot,
  quorum,
  type Ballot,
  type Content,
  type Value,
} from "./value.ts";

/**
 * Starts one CASPaxos round with a single ballot (docs/protocol.md). A node runs at most one
 * proposal per register at a time, and the caller decides from the result whether and when to
 * retry.
 *
 * The fast proposer skips Prepare for its first claim. That is safe because its ballot is the
 * lowest and its value depends only on the spec, so it can be repeated even after a restart.
 *
 * The end of an attempt skips Prepare if the votes for its claim carried the promises.
 */
export function startProposal(input: ProposalInput): ProposalStep {
  const { self, boot, roundSeen, contents } = input;
  const phase: Phase = { kind: "preparing", answers: new Map() };
  const value = fastValue(input);
  if (value !== undefined) {
    const ballot = fastBallot(self);
    return vote({ input, ballot, roundSeen, contents, phase }, { value, applied: true });
  }
  const ended = preparedValue(input);
  if (ended !== undefined && input.prepared !== undefined) {
    const { ballot } = input.prepared;
    return vote({ input, ballot, roundSeen, contents, phase }, { value: ended, applied: true });
  }
  const ballot = { round: roundSeen + 1, node: self, boot };
  const state = { input, ballot, roundSeen: ballot.round, contents, phase };
  return [state, sendAll(input, prepareRequest(input, ballot))];
}

/** Advances a proposal with a voter's reply, a fetched spec or a timeout. */
export function stepProposal(state: ProposalState, event: ProposalEvent): ProposalStep {
  switch (event.kind) {
    case "reply":
      return isForThisBallot(state, event.from, event.reply)
        ? handleReply(noteRound(state, event.reply), event.from, event.reply)
        : [state, []];
    case "content":
      return resume(withContent(state, event.content));
    case "timeout":
      return state.phase.kind === "done" ? [state, []] : end(state, failure(state));
  }
}

/** The value to propose at the fast ballot, if this proposal may skip Prepare. */
function fastValue(input: ProposalInput): Value | undefined {
  const { command, epoch, fast, self, fastAllowed, init, notBefore = 0 } = input;
  const isFirstClaim = command.kind === "claim" && command.by === self && command.rev === 0;
  if (!fastAllowed || !isFirstClaim || epoch !== 0 || fast !== self) return undefined;
  // Time checks happen at Prepare, so a delayed task needs both phases.
  if (notBefore > 0) return undefined;
  // Undefined if the task is paused. The full round then finds and reports that.
  return init === undefined ? undefined : apply(init, command);
}

/** The value to propose at the prepared ballot, if this proposal may use it. */
function preparedValue(input: ProposalInput): Value | undefined {
  const { prepared, command, roundSeen, notBefore = 0 } = input;
  if (prepared === undefined || !endsAttempt(command)) return undefined;
  // The voters would refuse it, because another proposer has been there since.
  if (roundSeen > prepared.ballot.round) return undefined;
  // The voters checked neither clocks nor leases when they promised.
  if (notBefore > 0 || lostAttemptOf(command) !== undefined) return undefined;
  return apply(prepared.value, command);
}

function lostAttemptOf(command: Command): number | undefined {
  return command.kind === "retry" && command.outcome.kind === "lost" ? command.n : undefined;
}

function prepareRequest(input: ProposalInput, ballot: Ballot): PrepareRequest {
  const { id, epoch, command, notBefore } = input;
  const lostAttempt = lostAttemptOf(command);
  return {
    kind: "prepare",
    id,
    epoch,
    ballot,
    ...(lostAttempt === undefined ? {} : { lostAttempt }),
    ...(notBefore === undefined ? {} : { notBefore }),
  };
}

/** Ignores stale replies to other ballots, and nacks caused by a duplicate of our own Prepare. */
function isForThisBallot(
  { input, ballot }: ProposalState,
  from: NodeId,
  reply: Reply,
): reply is Exclude<Reply, Ack> {
  if (reply.kind === "ack" || reply.ballot === undefined) return false;
  if (!input.voters.includes(from) || compareBallots(reply.ballot, ballot) !== 0) return false;
  const isRepeat =
    reply.kind === "nack" &&
    reply.promised !== undefined &&
    compareBallots(reply.promised, ballot) === 0;
  return !isRepeat;
}

function noteRound(state: ProposalState, reply: Reply): ProposalState {
  const round = reply.kind === "nack" ? (reply.promised?.round ?? 0) : 0;
  return round > state.roundSeen ? { ...state, roundSeen: round } : state;
}

function handleReply(state: ProposalState, from: NodeId, reply: Exclude<Reply, Ack>): ProposalStep {
  const { phase } = state;
  switch (reply.kind) {
    case "promise": {
      const known = withContent(state, reply.content);
      if (phase.kind !== "preparing") return resume(known);
      const answers = new Map(phase.answers).set(from, reply);
      return countPromises({ ...known, phase: { ...phase, answers } }, answers);
    }
    case "accepted": {
      if (phase.kind !== "accepting") return [state, []];
      const accepting = { ...phase, answers: new Map(phase.answers).set(from, reply) };
      return countVotes({ ...state, phase: accepting }, accepting);
    }
    case "nack":
      return handleNack(state, from, reply);
  }
}

/** A nack never overrides the same voter's promise or vote, since it replies to a duplicate. */
function handleNack(state: ProposalState, from: NodeId, nack: Nack): ProposalStep {
  const { phase } = state;
  if (phase.kind !== "preparing" && phase.kind !== "accepting") return [state, []];
  if (phase.answers.has(from)) return [state, []];
  const answers = new Map(phase.answers).set(from, nack);
  const next = { ...state, phase: { ...phase, answers } };
  const { voters } = state.input;
  const possible = voters.length - ofKind(answers, "nack").length;
  return possible < quorum(voters.length) ? end(next, failure(next)) : [next, []];
}

/** Once a quorum has promised, applies the command to the value of the highest accepted ballot. */
function countPromises(state: ProposalState, answers: Answers): ProposalStep {
  const promises = ofKind(answers, "promise");
  const [first, ...others] = promises;
  if (first === undefined || promises.length < quorum(state.input.voters.length)) {
    return [state, []];
  }
  const latest = others.reduce(
    (best, reply) => (compareBallots(reply.acceptedBallot, best.acceptedBallot) > 0 ? reply : best),
    first,
  );
  const next = apply(latest.accepted, state.input.command);
  const value = next ?? latest.accepted;
  // A quorum promised and has accepted nothing, so it is EMPTY and no lower ballot can win.
  if (value === undefined) return end(state, { kind: "empty", roundSeen: state.roundSeen });
  return vote(state, { value, applied: next !== undefined });
}

/** Sends the Accepts, after fetching the value's spec if necessary. */
function vote(state: ProposalState, choice: Choice): ProposalStep {
  const { input, ballot, contents } = state;
  const { value } = choice;
  const content = contents.find(({ hash }) => hash === value.specHash);
  if (content === undefined) {
    const fetching = { ...state, phase: { kind: "fetching", choice } as const };
    const isRequested = state.phase.kind === "fetching";
    return [fetching, isRequested ? [] : [{ kind: "need-content", hash: value.specHash }]];
  }
  const { id, epoch } = input;
  const whole = { ...choice, spec: content.spec };
  const phase: Phase = { kind: "accepting", choice: whole, answers: new Map() };
  const request = { kind: "accept", id, epoch, ballot, value, content } as const;
  const next = ballotForEnd(state, choice);
  if (next === undefined) return [{ ...state, phase }, sendAll(input, request)];
  const asking = { ...state, roundSeen: next.round, phase: { ...phase, next } };
  return [asking, sendAll(input, { ...request, next })];
}

/** The owner of a claim will propose its end. A single voter has no round trip to save. */
function ballotForEnd({ input, roundSeen }: ProposalState, choice: Choice): Ballot | undefined {
  const { command, voters, self, boot } = input;
  const isOwnClaim = command.kind === "claim" && command.by === self && choice.applied;
  return isOwnClaim && voters.length > 1 ? { round: roundSeen + 1, node: self, boot } : undefined;
}

/** Continues a proposal that was waiting for a spec. */
function resume(state: ProposalState): ProposalStep {
  return state.phase.kind === "fetching" ? vote(state, state.phase.choice) : [state, []];
}

function withContent(state: ProposalState, content: Content | undefined): ProposalState {
  if (content === undefined || state.contents.some(({ hash }) => hash === content.hash)) {
    return state;
  }
  return { ...state, contents: [...state.contents, content] };
}

function countVotes(state: ProposalState, { choice, answers, next }: Accepting): ProposalStep {
  const votes = ofKind(answers, "accepted");
  if (votes.length < quorum(state.input.voters.length)) return [state, []];
  const { ballot, roundSeen } = state;
  const decided = { kind: "decided", ...choice, ballot, roundSeen } as const;
  if (next === undefined || !votes.every((each) => hasPromised(each, next))) {
    return end(state, decided);
  }
  return end(state, { ...decided, prepared: { ballot: next, value: choice.value } });
}

/** Whether the reply is a vote that carries a promise for `ballot`. */
export function hasPromised(reply: Reply | undefined, ballot: Ballot): boolean {
  const next = reply?.kind === "accepted" ? reply.next : undefined;
  return next !== undefined && compareBallots(next, ballot) === 0;
}

/** The result without a quorum. Once Accepts were sent, it never claims that nothing changed. */
function failure({ input, phase, roundSeen }: ProposalState): ProposalResult {
  if (phase.kind !== "preparing" && phase.kind !== "accepting") {
    return { kind: "unknown", roundSeen };
  }
  const needed = quorum(input.voters.length);
  const reasons = ofKind(phase.answers, "nack").map(({ why }) => why);
  const missing = reasons.filter((why) => why === "unknown" || why === "gone");
  if (missing.length >= needed) return { kind: "collected", roundSeen };
  const gates = reasons.filter((why) => why === "early" || why === "leased");
  const withoutGates = gates.length + ofKind(phase.answers, "promise").length;
  const [why] = gates;
  return phase.kind === "preparing" && why !== undefined && withoutGates >= needed
    ? { kind: "refused", why, roundSeen }
    : {
        kind: "unknown",
        ...(phase.kind === "accepting" ? { mayBeDecided: true } : {}),
        roundSeen,
      };
}

type Answer = Exclude<Reply, Ack>;

function ofKind<K extends Answer["kind"]>(
  answers: Answers,
  kind: K,
): readonly Extract<Answer, { kind: K }>[] {
  const isOfKind = (reply: Answer): reply is Extract<Answer, { kind: K }> => reply.kind === kind;
  return [...answers.values()].filter(isOfKind);
}

function end(state: ProposalState, result: ProposalResult): ProposalStep {
  return [{ ...state, phase: { kind: "done" } }, [{ kind: "done", result }]];
}

function sendAll(
  { voters }: ProposalInput,
  request: PrepareRequest | AcceptRequest,
): readonly ProposalEffect[] {
  return voters.map((to) => ({ kind: "send", to, request }));
}
