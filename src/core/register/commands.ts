import type { NodeId } from "../ids.ts";
import { limits } from "../limits.ts";
import { acceptsRevision, type Revisions } from "./revision.ts";
import {
  initialValue,
  type ClaimedValue,
  type ClosedValue,
  type ClosedWhy,
  type MovedValue,
  type OpenValue,
  type Outcome,
  type Value,
  type CleanupOrder,
} from "./value.ts";

/** A change to a register. Attempts (`n`) count from 1, and times are unix milliseconds. */
export type Command =
  /** Turns EMPTY into OPEN. Used only in the key space, whose registers have no Create request. */
  | { readonly kind: "create"; readonly specHash: string; readonly isPaused?: boolean }
  /**
   * Names the revision, so that an outdated spec never runs. If given, `n` must be the number of
   * the new attempt.
   */
  | {
      readonly kind: "claim";
      readonly by: NodeId;
      readonly rev: number;
      readonly n?: number;
    }
  /**
   * Gives up a claim whose attempt never started. Only the owner proposes it, after its journal
   * records `void`. `at` is used if a cancellation was decided in the meantime.
   */
  | {
      readonly kind: "release";
      readonly n: number;
      readonly notBefore?: number;
      readonly at?: number;
    }
  | {
      readonly kind: "finish";
      readonly n: number;
      readonly outcome: Outcome;
      readonly cleanup?: CleanupOrder;
    }
  /** Reopens the task for another attempt. A `lost` outcome must wait for the voters' leases. */
  | {
      readonly kind: "retry";
      readonly n: number;
      readonly outcome: Outcome;
      readonly notBefore?: number;
      readonly cleanup?: CleanupOrder;
    }
  /** `at` is the request time. It is only displayed, and only if the task closes immediately. */
  | {
      readonly kind: "cancel";
      readonly at?: number;
      readonly revisions?: Revisions;
      /** It is rejected if an attempt is claimed, or has run. */
      readonly isOnlyBeforeStart?: true;
    }
  /** Pause and resume are edits too, because a toggle could be applied twice. */
  | {
      readonly kind: "edit";
      /** A unique operation id, used to find out whether an edit with an unknown result applied. */
      readonly op: string;
      readonly rev: number;
      readonly specHash: string;
      readonly paused: boolean;
      /** The attempt whose cleanup the proposer has seen end. */
      readonly cleaned?: number;
      /** Removes the mark of a restore even if the task stays paused. */
      readonly endsRestore?: true;
      /** A user's pause, which outlasts that of a restore. */
      readonly keepsPause?: true;
    }
  /** Replaces the spec during attempt `n` with one that asks more of later attempts' nodes. */
  | {
      readonly kind: "require";
      readonly n: number;
      readonly rev: number;
      readonly specHash: string;
    }
  /** A user's edit during attempt `n`, of fields that do not decide what runs. */
  | {
      readonly kind: "amend";
      readonly op: string;
      readonly n: number;
      readonly rev: number;
      readonly specHash: string;
    }
  /** Names the revision, because an edit may have extended the expiry time. */
  | { readonly kind: "expire"; readonly rev: number; readonly at?: number }
  /** Closes an open task that will have no attempt: a group, or a dependent that cannot run. */
  | {
      readonly kind: "settle";
      readonly rev: number;
      readonly specHash: string;
      readonly why: "done" | "skipped";
      readonly outcome: Outcome;
    }
  /** Closes a task whose outcome cannot be determined. */
  | {
      readonly kind: "giveup";
      readonly n: number;
      readonly why: "lost" | "skipped";
      readonly outcome?: Outcome;
      readonly cleanup?: CleanupOrder;
    }
  /** Reconfiguration: seals this epoch. The next starts from its value, with the voters `to`. */
  | { readonly kind: "move"; readonly to: readonly NodeId[] }
  /** The identity change: decides the current value again, which repairs lagging voters. */
  | { readonly kind: "read" };

type PhaseCommand = Exclude<Command, SpecCommand>;
type SpecCommand = Extract<Command, { kind: "require" | "amend" }>;
export type AttemptCommand = Extract<Command, { kind: "release" | "finish" | "retry" | "giveup" }>;

/**
 * The register's change function (docs/protocol.md). It is pure, so every proposer computes the
 * same result.
 *
 * An undefined `value` is EMPTY, and an undefined result means that the command is rejected. Every
 * accepted command except `read` increments `seq`. CLOSED and MOVED are terminal.
 * @see Rystsov, "CASPaxos: Replicated State Machines without logs", 2018
 */
export function apply(value: Value | undefined, command: Command): Value | undefined {
  if (command.kind === "read") return value;
  if (value === undefined) {
    return command.kind === "create" ? initialValue(command.specHash, command.isPaused) : undefined;
  }
  if (replacesSpec(command)) return replaceSpec(value, command);
  if (command.kind === "cancel" && !mayCancel(value, command)) return undefined;
  switch (value.phase) {
    case "OPEN":
      return applyToOpen(value, command);
    case "CLAIMED":
      return applyToClaimed(value, command);
    case "CLOSED":
    case "MOVED":
      return undefined;
  }
}

function mayCancel(value: Value, command: Extract<Command, { kind: "cancel" }>): boolean {
  const hasStarted = value.phase !== "OPEN" || value.ended !== undefined;
  if (command.isOnlyBeforeStart && hasStarted) return false;
  return acceptsRevision(command.revisions, value.rev);
}

function applyToOpen(value: OpenValue, command: PhaseCommand): Value | undefined {
  switch (command.kind) {
    case "claim":
      return isClaimable(value, command) ? claim(value, command.by) : undefined;
    case "edit":
    case "expire":
    case "settle":
      return value.rev === command.rev ? applyAtRevision(value, command) : undefined;
    case "cancel":
      return close(value, "cancelled", stopped(command.at, whenCancelled(value)));
    case "move":
      return move(value, command.to);
    case "create":
    case "release":
    case "finish":
    case "retry":
    case "giveup":
    case "read":
      return undefined;
  }
}

function applyAtRevision(
  value: OpenValue,
  command: Extract<Command, { kind: "edit" | "expire" | "settle" }>,
): Value | undefined {
  switch (command.kind) {
    case "edit":
      return edit(value, command);
    case "expire":
      return close(value, "expired", stopped(command.at, whenExpired(value)));
    case "settle":
      return {
        ...close(value, command.why, command.outcome),
        rev: value.rev + 1,
        specHash: command.specHash,
      };
  }
}

function applyToClaimed(value: ClaimedValue, command: PhaseCommand): Value | undefined {
  switch (command.kind) {
    case "cancel":
      return { ...value, seq: value.seq + 1, stop: true };
    case "move":
      return move(value, command.to);
    case "release":
    case "finish":
    case "retry":
    case "giveup":
      return value.n === command.n ? withCleanup(endAttempt(value, command), command) : undefined;
    case "create":
    case "claim":
    case "edit":
    case "expire":
    case "settle":
    case "read":
      return undefined;
  }
}

/** A decided cancellation must survive a release or retry, or the task would be claimed again. */
function endAttempt(value: ClaimedValue, command: AttemptCommand): OpenValue | ClosedValue {
  switch (command.kind) {
    case "release":
      return value.stop
        ? close(value, "cancelled", stopped(command.at, whenCancelled(value)))
        : reopen(value, command.notBefore);
    case "finish":
      return close(value, "done", command.outcome);
    case "retry":
      return value.stop
        ? close(value, "cancelled", command.outcome)
        : {
            ...reopen(value, command.notBefore),
            ended: (value.ended ?? 0) + 1,
            ...(command.outcome.cause === "preempted" && { preempted: (value.preempted ?? 0) + 1 }),
          };
    case "giveup":
      return close(value, command.why, command.outcome);
  }
}

function replacesSpec(command: Command): command is SpecCommand {
  return command.kind === "require" || command.kind === "amend";
}

function replaceSpec(value: Value, command: SpecCommand): Value | undefined {
  const { n, rev, specHash } = command;
  if (value.phase !== "CLAIMED" || value.n !== n || value.rev !== rev) return undefined;
  // A conditional cancel that missed its replies is recognized by its revision.
  if (command.kind === "amend" && value.stop) return undefined;
  const ops = "op" in command ? [...value.ops, command.op].slice(-limits.opsRemembered) : value.ops;
  return { ...value, seq: value.seq + 1, rev: rev + 1, specHash, ops };
}

/** Whether the command ends an attempt. */
export function endsAttempt(command: Command): command is AttemptCommand {
  return ["release", "finish", "retry", "giveup"].includes(command.kind);
}

function withCleanup(value: OpenValue | ClosedValue, command: AttemptCommand): Value {
  const cleanup = command.kind === "release" ? undefined : command.cleanup;
  return cleanup === undefined ? value : { ...value, cleanup };
}

function isClaimable(value: OpenValue, { rev, n }: Extract<Command, { kind: "claim" }>): boolean {
  return !value.paused && value.rev === rev && (n === undefined || value.n + 1 === n);
}

function claim(value: OpenValue, owner: NodeId): ClaimedValue {
  return { ...next(value), phase: "CLAIMED", n: value.n + 1, owner, stop: false };
}

/** A cleanup's record follows from the spec, so a new spec must wait for it and ends the order. */
function edit(
  value: OpenValue,
  command: Extract<Command, { kind: "edit" }>,
): OpenValue | undefined {
  const { restored: mark, ...unmarked } = value;
  const restored = mark && command.keepsPause ? "paused" : mark;
  const { cleanup, ...withoutOrder } = unmarked;
  const isNewSpec = command.specHash !== value.specHash;
  if (isNewSpec && cleanup !== undefined && command.cleaned !== cleanup.attempt) return undefined;
  return {
    ...(isNewSpec ? withoutOrder : unmarked),
    ...(restored && command.paused && !command.endsRestore && { restored }),
    seq: value.seq + 1,
    rev: value.rev + 1,
    specHash: command.specHash,
    paused: command.paused,
    ops: [...value.ops, command.op].slice(-limits.opsRemembered),
  };
}

function reopen(value: ClaimedValue, notBefore?: number): OpenValue {
  return {
    ...next(value),
    phase: "OPEN",
    paused: false,
    ...(notBefore === undefined ? {} : { notBefore }),
  };
}

function close(value: OpenValue | ClaimedValue, why: ClosedWhy, outcome?: Outcome): ClosedValue {
  return {
    ...next(value),
    phase: "CLOSED",
    why,
    ...(outcome === undefined ? {} : { outcome }),
    ...(value.phase === "CLAIMED" ? { owner: value.owner } : {}),
    ...(value.phase === "OPEN" && value.cleanup && { cleanup: value.cleanup }),
  };
}

/** The reason for a task or attempt that was cancelled before any process ran. */
export const neverStarted = "cancelled before it started";

function whenCancelled({ ended }: Value): string {
  return ended === undefined ? neverStarted : "cancelled before its next attempt";
}

function whenExpired({ preempted }: Value): string {
  return preempted
    ? "it was preempted, and expired before its next attempt"
    : "no worker took it before it expired";
}

function stopped(at: number | undefined, reason: string): Outcome | undefined {
  return at === undefined ? undefined : { kind: "stopped", at, reason };
}

function move(value: OpenValue | ClaimedValue, to: readonly NodeId[]): MovedValue {
  return { ...next(value), phase: "MOVED", to, carry: value };
}

/** The fields that all phases share, with `seq` incremented. */
function next({ seq, n, ended, preempted, rev, specHash, ops }: Value) {
  const counts =
    ended === undefined ? {} : { ended, ...(preempted !== undefined && { preempted }) };
  return { seq: seq + 1, n, ...counts, rev, specHash, ops };
}
