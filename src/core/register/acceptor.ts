import { sameData } from "../compare.ts";
import { assert } from "../errors.ts";
import type { NodeId, TaskId } from "../ids.ts";
import type { TaskSpec } from "../spec/spec.ts";
import type { RegisterState } from "./acceptor-state.ts";
import type {
  AcceptRequest,
  CreateRequest,
  Nack,
  NackWhy,
  PrepareRequest,
  Promised,
  Reply,
  Request,
} from "./messages.ts";
import { ballotZero, compareBallots, fastBallot, type Ballot, type Content } from "./value.ts";

/** The voter's state outside the register. */
export interface AcceptorContext {
  /** This voter's wall clock, in unix milliseconds. */
  readonly now: number;
  /** Set if the register belongs to the key space, in which it starts EMPTY without a Create. */
  readonly keySpace?: KeySpace;
  /** Whether this voter has a tombstone for the task, from any epoch. */
  goneHas(origin: NodeId, boot: number, seq: number): boolean;
  /** Whether the lease that this voter granted for attempt `n` may still be valid. */
  leaseMayBeActive(id: TaskId, n: number): boolean;
  /** The spec with this hash, if this voter has it. */
  contentOf(hash: string): TaskSpec | undefined;
}

/** The fields that an implicit register inherits from the key space. */
export type KeySpace = Pick<RegisterState, "voters" | "origin" | "boot" | "seq">;

/**
 * A reply, and the state that must be synced before it is sent. A reply without `state` depends on
 * earlier writes, so it must wait for this register's pending writes.
 */
export interface Answer {
  readonly reply: Reply;
  /** Replaces the register's state. */
  readonly state?: RegisterState;
  /** Stored in the same batch as `state`. */
  readonly content?: Content;
}

/** How far a voter's clock may lag behind the proposer's without delaying a task that is due. */
const clockToleranceMs = 2_000;

/**
 * The CASPaxos acceptor, as a pure function of the stored state (docs/protocol.md). Requests for
 * one register must be serialized, so that each sees the state that the previous one left. `stored`
 * is the store's entry for (id, epoch): absent, a register, or unreadable.
 * @see Rystsov, "CASPaxos: Replicated State Machines without logs", 2018
 */
export function answer(
  stored: RegisterState | "damaged" | undefined,
  request: Request,
  context: AcceptorContext,
): Answer {
  if (stored === "damaged") return refuse(request, "damaged");
  assert(
    stored === undefined || (stored.id === request.id && stored.epoch === request.epoch),
    `a request for ${request.id}/${request.epoch} was routed to another register`,
  );
  if (request.kind === "create") return answerCreate(stored, request, context);
  const state = stored ?? implicitState(request, context.keySpace);
  if (state === undefined) return refuse(request, "unknown");
  return request.kind === "prepare"
    ? answerPrepare(state, request, context)
    : answerAccept(state, request);
}

function answerCreate(
  stored: RegisterState | undefined,
  request: CreateRequest,
  context: AcceptorContext,
): Answer {
  if (stored !== undefined) {
    if (!isRepeated(stored, request)) return refuse(request, "conflict");
    return answerPiggybacked(stored, request) ?? { reply: { kind: "ack" } };
  }
  if (context.goneHas(request.origin, request.boot, request.seq)) return refuse(request, "gone");
  const state = newState(request);
  const created: Answer = { reply: { kind: "ack" }, state, content: request.content };
  return { ...created, ...answerPiggybacked(state, request) };
}

/** Handles an Accept that is piggybacked on a Create as if it had arrived right after it. */
function answerPiggybacked(state: RegisterState, request: CreateRequest): Answer | undefined {
  const { id, epoch, fast, accept, content, next } = request;
  if (accept === undefined) return undefined;
  const ballot = fast === undefined ? ballotZero : fastBallot(fast);
  const vote = { kind: "accept", id, epoch, ballot, value: accept, content } as const;
  return answerAccept(state, next === undefined ? vote : { ...vote, next });
}

/** The id does not determine the spec or voters, so a Create that differs is a conflict. */
function isRepeated(state: RegisterState, request: CreateRequest): boolean {
  return request.epoch === 0
    ? state.init?.specHash === request.init.specHash
    : sameData(state.voters, request.voters);
}

function newState(request: CreateRequest): RegisterState {
  const { id, epoch, voters, origin, boot, seq, init } = request;
  // After epoch 0, a fast ballot could overwrite the value that the epoch started from.
  const fast = epoch === 0 ? request.fast : undefined;
  return {
    id,
    epoch,
    voters,
    ...(fast === undefined ? {} : { fast }),
    origin,
    boot,
    seq,
    init,
    promised: fast === undefined ? ballotZero : fastBallot(fast),
    acceptedBallot: ballotZero,
    accepted: init,
  };
}

function implicitState(
  { id, epoch }: PrepareRequest | AcceptRequest,
  keySpace: KeySpace | undefined,
): RegisterState | undefined {
  if (keySpace === undefined) return undefined;
  const { voters, origin, boot, seq } = keySpace;
  const [promised, acceptedBallot] = [ballotZero, ballotZero];
  return { id, epoch, voters, origin, boot, seq, promised, acceptedBallot };
}

function answerPrepare(
  state: RegisterState,
  request: PrepareRequest,
  context: AcceptorContext,
): Answer {
  const { ballot, notBefore, lostAttempt } = request;
  if (compareBallots(ballot, state.promised) <= 0) {
    return refuse(request, "promised", state.promised);
  }
  if (notBefore !== undefined && context.now < notBefore - clockToleranceMs) {
    return refuse(request, "early");
  }
  // Check only the lease, regardless of what this voter has accepted since it granted it.
  if (lostAttempt !== undefined && context.leaseMayBeActive(state.id, lostAttempt)) {
    return refuse(request, "leased");
  }
  return {
    reply: promise(state, ballot, context),
    state: { ...state, promised: ballot, ...leaseFence(state, lostAttempt) },
  };
}

/** Keeps the maximum: a delayed retry of an older attempt must not lower the lease fence. */
function leaseFence(state: RegisterState, lostAttempt: number | undefined): { gave?: number } {
  return lostAttempt === undefined ? {} : { gave: Math.max(state.gave ?? 0, lostAttempt) };
}

function promise(state: RegisterState, ballot: Ballot, context: AcceptorContext): Promised {
  const { acceptedBallot, accepted } = state;
  if (accepted === undefined) return { kind: "promise", ballot, acceptedBallot };
  const spec = state.edited ?? context.contentOf(accepted.specHash);
  const content = spec === undefined ? {} : { content: { hash: accepted.specHash, spec } };
  return { kind: "promise", ballot, acceptedBallot, accepted, ...content };
}

function answerAccept(state: RegisterState, request: AcceptRequest): Answer {
  const { ballot, value, content } = request;
  if (ballot.round === 0 && !isFast(state, ballot)) return refuse(request, "notfast");
  const next = request.next && compareBallots(request.next, ballot) > 0 ? request.next : undefined;
  const isRepeat = compareBallots(ballot, state.acceptedBallot) === 0;
  // The promise that an Accept carried must not refuse a duplicate of that Accept.
  const highest = isRepeat ? (next ?? ballot) : ballot;
  if (compareBallots(highest, state.promised) < 0) {
    return refuse(request, "promised", state.promised);
  }
  if (isRepeat) {
    // A duplicate Accept is idempotent. A second value for the same ballot is never accepted. Like
    // a duplicate Prepare, it gets no promise, so no ballot is ever prepared twice.
    return sameData(value, state.accepted)
      ? { reply: { kind: "accepted", ballot } }
      : refuse(request, "conflict");
  }
  const { edited: _before, ...rest } = state;
  const edited = value.rev === 0 ? {} : { edited: content.spec };
  const promised = next ?? ballot;
  return {
    reply: { kind: "accepted", ballot, ...(next && { next }) },
    state: { ...rest, promised, acceptedBallot: ballot, accepted: value, ...edited },
    content,
  };
}

function isFast({ fast }: RegisterState, ballot: Ballot): boolean {
  return fast !== undefined && compareBallots(ballot, fastBallot(fast)) === 0;
}

function refuse(request: Request, why: NackWhy, promised?: Ballot): { readonly reply: Nack } {
  const ballot = request.kind === "create" ? {} : { ballot: request.ballot };
  const exceeded = promised === undefined ? {} : { promised };
  return { reply: { kind: "nack", why, ...ballot, ...exceeded } };
}
