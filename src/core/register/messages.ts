import type { NodeId, TaskId } from "../ids.ts";
import type { Ballot, Content, Value } from "./value.ts";

/** A request about one register, from a proposer or a task's creator to one voter. */
export type Request = CreateRequest | PrepareRequest | AcceptRequest;

/** Creates the register at `epoch`. Idempotent, and tentative until a quorum acknowledges it. */
export interface CreateRequest {
  readonly kind: "create";
  readonly id: TaskId;
  readonly epoch: number;
  readonly origin: NodeId;
  readonly boot: number;
  readonly seq: number;
  readonly voters: readonly NodeId[];
  /** The fast proposer. Ignored after epoch 0, because later epochs can start from any value. */
  readonly fast?: NodeId;
  readonly init: Value;
  /** The spec that `init` refers to. */
  readonly content: Content;
  /** A piggybacked Accept at the fast ballot, if the origin is the fast proposer. */
  readonly accept?: Value;
  /** The `next` of that Accept. */
  readonly next?: Ballot;
}

/** Phase 1: requests a promise. All time checks happen here, never at Accept. */
export interface PrepareRequest {
  readonly kind: "prepare";
  readonly id: TaskId;
  readonly epoch: number;
  readonly ballot: Ballot;
  /** The attempt n of a `retry(n, lost)`. The voter's lease for it must have expired. */
  readonly lostAttempt?: number;
  /** The voter's clock must have reached this time (unix milliseconds), with 2 s of tolerance. */
  readonly notBefore?: number;
}

/** Phase 2: requests a vote. */
export interface AcceptRequest {
  readonly kind: "accept";
  readonly id: TaskId;
  readonly epoch: number;
  readonly ballot: Ballot;
  readonly value: Value;
  /** The spec that `value` refers to. A voter that stores a value must also store its spec. */
  readonly content: Content;
  /** Requests a promise for this higher ballot, without time checks. */
  readonly next?: Ballot;
}

/** A voter's reply. Sent only after all the state that it depends on is synced. */
export type Reply = Ack | Nack | Promised | Accepted;

/** The register exists. */
export interface Ack {
  readonly kind: "ack";
}

/**
 * - `conflict`: this id has a different register, or this ballot has a different value
 * - `gone`: the task has a tombstone here and cannot be created again
 * - `unknown`: this voter has no such register
 * - `promised`: a higher ballot was promised
 * - `notfast`: a round-0 ballot from a node other than the fast proposer
 * - `early`: this voter's clock has not reached `notBefore`
 * - `leased`: this voter's lease for the attempt may still be valid
 * - `damaged`: the register exists but cannot be read
 */
export type NackWhy =
  | "conflict"
  | "gone"
  | "unknown"
  | "promised"
  | "notfast"
  | "early"
  | "leased"
  | "damaged";

/** A rejection. Nothing changed, except that a Create stays if only its Accept was rejected. */
export interface Nack {
  readonly kind: "nack";
  readonly why: NackWhy;
  /** The rejected ballot; absent if a Create was rejected. */
  readonly ballot?: Ballot;
  /** If `why` is `promised`, the ballot that the proposer must exceed. */
  readonly promised?: Ballot;
}

/** A promise to accept no lower ballot, with the last accepted ballot and value. */
export interface Promised {
  readonly kind: "promise";
  readonly ballot: Ballot;
  readonly acceptedBallot: Ballot;
  /** Absent while EMPTY. */
  readonly accepted?: Value;
  /** The spec that `accepted` refers to; absent if EMPTY or if this voter cannot read it. */
  readonly content?: Content;
}

/** The voter has durably accepted the value of this ballot. */
export interface Accepted {
  readonly kind: "accepted";
  readonly ballot: Ballot;
  /** Set if the voter promised the request's `next` ballot in the same write. */
  readonly next?: Ballot;
}
