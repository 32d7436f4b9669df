import type { NodeId, TaskId } from "../ids.ts";
import type { TaskSpec } from "../spec/spec.ts";
import type { Command } from "./commands.ts";
import type { Accepted, AcceptRequest, Nack, PrepareRequest, Promised, Reply } from "./messages.ts";
import type { Ballot, Content, Value } from "./value.ts";

/** One proposed change to one register. */
export interface ProposalInput {
  readonly id: TaskId;
  /** The last epoch of the chain; `voters` belongs to it. */
  readonly epoch: number;
  readonly voters: readonly NodeId[];
  readonly fast?: NodeId;
  /** The epoch's initial value; absent in the key space. */
  readonly init?: Value;
  readonly self: NodeId;
  readonly boot: number;
  readonly command: Command;
  /** The highest round that this node has seen or used for this register. */
  readonly roundSeen: number;
  /** A quorum of voters' clocks must have reached this time (unix milliseconds); 0 means none. */
  readonly notBefore?: number;
  /** This node has tried no other ballot on this register since it started. */
  readonly fastAllowed: boolean;
  /** From this node's last decision on this register, in this epoch. */
  readonly prepared?: PreparedBallot;
  /** Specs that this node has: that of the expected value, and the new one of an edit. */
  readonly contents: readonly Content[];
}

/**
 * A ballot that a quorum promised together with its votes for `value`. That is all that a Prepare
 * would return. It may be given to only one proposal, because a ballot has only one value.
 */
export interface PreparedBallot {
  readonly ballot: Ballot;
  readonly value: Value;
}

export type ProposalEvent =
  | { readonly kind: "reply"; readonly from: NodeId; readonly reply: Reply }
  /** The response to `need-content`. */
  | { readonly kind: "content"; readonly content: Content }
  /** No more replies are expected. */
  | { readonly kind: "timeout" };

/** Actions for the caller to perform, in order. */
export type ProposalEffect =
  | {
      readonly kind: "send";
      readonly to: NodeId;
      readonly request: PrepareRequest | AcceptRequest;
    }
  /** The chosen value's spec is missing here. Fetch it and send a `content` event. */
  | { readonly kind: "need-content"; readonly hash: string }
  | { readonly kind: "done"; readonly result: ProposalResult };

/** The next proposal for the same register must start from `roundSeen`. */
export type ProposalResult =
  /** A quorum accepted `value`. If `applied` is false, the command was rejected. */
  | {
      readonly kind: "decided";
      readonly value: Value;
      /** The spec that `value` refers to. It may come from another proposer's edit. */
      readonly spec: TaskSpec;
      readonly applied: boolean;
      readonly ballot: Ballot;
      readonly prepared?: PreparedBallot;
      readonly roundSeen: number;
    }
  /** This key-space register has never had a value, and the command needs one. */
  | { readonly kind: "empty"; readonly roundSeen: number }
  /**
   * No quorum replied. If Accepts were sent, the change may or may not have been decided; `read`
   * the register later to find out.
   */
  | { readonly kind: "unknown"; readonly mayBeDecided?: true; readonly roundSeen: number }
  /** A quorum no longer has the register, because the task was deleted. */
  | { readonly kind: "collected"; readonly roundSeen: number }
  /** A time or lease check blocked the promises. Nothing changed, and a retry may succeed. */
  | { readonly kind: "refused"; readonly why: "early" | "leased"; readonly roundSeen: number };

/** The value for phase 2, and whether the command produced it. */
export interface Choice {
  readonly value: Value;
  readonly applied: boolean;
}

/** A choice whose spec is available. */
export interface WholeChoice extends Choice {
  readonly spec: TaskSpec;
}

/** One reply per voter for the current phase, so that duplicates count once. */
export type Answers = ReadonlyMap<NodeId, Promised | Accepted | Nack>;

export interface Accepting {
  readonly kind: "accepting";
  readonly choice: WholeChoice;
  readonly answers: Answers;
  /** The ballot that the Accepts ask the voters to promise. */
  readonly next?: Ballot;
}

export type Phase =
  | { readonly kind: "preparing"; readonly answers: Answers }
  | { readonly kind: "fetching"; readonly choice: Choice }
  | Accepting
  | { readonly kind: "done" };

/** Opaque to callers: only pass it to `stepProposal`. */
export interface ProposalState {
  readonly input: ProposalInput;
  readonly ballot: Ballot;
  readonly roundSeen: number;
  readonly contents: readonly Content[];
  readonly phase: Phase;
}

export type ProposalStep = readonly [state: ProposalState, effects: readonly ProposalEffect[]];
