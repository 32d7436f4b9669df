import type { TaskCause } from "../causes.ts";
import type { NodeId } from "../ids.ts";
import type { Usage } from "../resources/usage.ts";
import type { Checkpoint } from "../spec/checkpoint.ts";
import type { PackEnd } from "../spec/pack.ts";
import type { TaskSpec } from "../spec/spec.ts";

/** A proposal number: (round, node, boot), compared in that order (CASPaxos, Rystsov 2018). */
export interface Ballot {
  readonly round: number;
  readonly node: NodeId | "";
  readonly boot: number;
}

/** Lower than every ballot that is ever proposed. */
export const ballotZero: Ballot = { round: 0, node: "", boot: 0 };

/** The only round-0 ballot that a register accepts. Its owner, `fast`, may skip Prepare. */
export function fastBallot(fast: NodeId): Ballot {
  return { round: 0, node: fast, boot: 0 };
}

export function compareBallots(a: Ballot, b: Ballot): number {
  if (a.round !== b.round) return a.round - b.round;
  if (a.node !== b.node) return a.node < b.node ? -1 : 1;
  return a.boot - b.boot;
}

/** A strict majority. */
export function quorum(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1;
}

export type OutcomeKind = "success" | "error" | "timedout" | "stopped" | "lost";

/** How an attempt or a task ended. */
export interface Outcome {
  readonly kind: OutcomeKind;
  /** Unix milliseconds on the owner's clock. */
  readonly at: number;
  /** Set if the command exited normally. */
  readonly exitCode?: number;
  /** The signal's name, such as `SIGKILL`, if a signal ended the command. */
  readonly signal?: string;
  /** A human-readable explanation, if the exit code and signal are not enough. */
  readonly reason?: string;
  /**
   * Read it with `outcomeCause`. An outcome that several nodes compute must not have one, because
   * nodes of 0.5.0 compute it without.
   */
  readonly cause?: TaskCause;
  /** The `NAME=value` lines that the command wrote to `$BLANKET_OUTPUT`. */
  readonly result?: Readonly<Record<string, string>>;
  /** The blob with the task's declared outputs, as an uncompressed tar file. */
  readonly outputs?: { readonly sha256: string; readonly sizeBytes: number };
  /** The new stamps of those of the record's `namedFiles` that changed during the attempt. */
  readonly changedFiles?: Readonly<Record<string, string>>;
  /** It was stopped, and the grace ran out. Files that it was writing may be incomplete. */
  readonly isKilled?: true;
  /** Its directory had only logs and unchanged inputs. Absent if that is not known. */
  readonly wroteNoFiles?: true;
  /** Output that could not be written to the logs; 0 if the amount is not known. */
  readonly unwrittenBytes?: number;
  /** Absent if nothing measured the attempt. */
  readonly usage?: Usage;
  readonly pack?: PackEnd;
}

/**
 * Decided in a task's register together with the end of an attempt. With the task's spec, it fixes
 * the cleanup's first record, so any node can create that, any number of times.
 */
export interface CleanupOrder {
  /** The cleanup's number, from which its id follows. */
  readonly origin: NodeId;
  readonly boot: number;
  readonly seq: number;
  /** Cluster time in Unix milliseconds. */
  readonly createdAt: number;
  readonly voters: readonly NodeId[];
  readonly attempt: number;
  /** The attempt's owner. */
  readonly node: NodeId;
  readonly nodeName: string;
  readonly outcome: Outcome;
  readonly checkpoint?: Checkpoint;
}

export type ClosedWhy = "done" | "cancelled" | "expired" | "lost" | "skipped";

/** The value of a register. Every accepted command except `read` increments `seq`. */
export type Value = OpenValue | ClaimedValue | ClosedValue | MovedValue;

interface ValueBase {
  readonly seq: number;
  /** The number of attempts so far. */
  readonly n: number;
  /** The number of attempts that ended in a retry; absent if there are none. */
  readonly ended?: number;
  /** How many of those were preempted, and so used no retry. */
  readonly preempted?: number;
  /** The spec's revision, incremented by each edit. */
  readonly rev: number;
  readonly specHash: string;
  /** Operation ids of the latest edits, newest last. They show whether an edit was applied. */
  readonly ops: readonly string[];
}

/** The task is waiting to be claimed. */
export interface OpenValue extends ValueBase {
  readonly phase: "OPEN";
  readonly paused: boolean;
  /** Set by a retry or release: no claim before this time, in unix milliseconds. */
  readonly notBefore?: number;
  /** The cleanup of the last attempt, which must end before the next claim. */
  readonly cleanup?: CleanupOrder;
  /** Set while a restore keeps the task paused: what it was at the backup. */
  readonly restored?: "active" | "paused";
}

/** The value itself, or the one with which the task continues after a move. */
export function carried(value: Value) {
  return value.phase === "MOVED" ? value.carry : value;
}

/** Whether the task waits for `blanket restore --resume`. Until then it causes nothing. */
export function awaitsResume(value: Value): boolean {
  const current = carried(value);
  return current.phase === "OPEN" && current.restored !== undefined;
}

/** Attempt `n` belongs to `owner`. */
export interface ClaimedValue extends ValueBase {
  readonly phase: "CLAIMED";
  readonly owner: NodeId;
  /** A cancellation was decided: the owner stops the attempt, and there is no retry. */
  readonly stop: boolean;
}

/** Whether `node` owns the current, unfinished attempt. */
export function isClaimedBy(value: Value | undefined, node: NodeId): value is ClaimedValue {
  return value?.phase === "CLAIMED" && value.owner === node;
}

/** Whether the running attempt has been cancelled. */
export function isStopping(value: Value | undefined): boolean {
  return value?.phase === "CLAIMED" && value.stop;
}

/** Terminal. */
export interface ClosedValue extends ValueBase {
  readonly phase: "CLOSED";
  readonly why: ClosedWhy;
  readonly outcome?: Outcome;
  /** The owner of the last attempt, if any. */
  readonly owner?: NodeId;
  readonly cleanup?: CleanupOrder;
}

/** This epoch is sealed. The next one has the voters `to` and starts from `carry`. */
export interface MovedValue extends ValueBase {
  readonly phase: "MOVED";
  readonly to: readonly NodeId[];
  readonly carry: OpenValue | ClaimedValue;
}

/** The initial value of a task's register. Only an imported task starts paused. */
export function initialValue(contentHash: string, paused = false): OpenValue {
  return { phase: "OPEN", paused, seq: 0, n: 0, rev: 0, specHash: contentHash, ops: [] };
}

/** A spec with its hash, as sent along with a register value. */
export interface Content {
  readonly hash: string;
  readonly spec: TaskSpec;
}
