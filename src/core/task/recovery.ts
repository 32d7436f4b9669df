import type { NodeId } from "../ids.ts";
import type { Command } from "../register/commands.ts";
import { carried, type Outcome, type Value } from "../register/value.ts";
import type { RetryPolicy } from "../spec/spec.ts";
import type { OnLost } from "../spec/user-fields.ts";
import type { JournalEntry, RunFacts } from "../store/journal.ts";
import { commandAfter, outcomeOf } from "./retry.ts";

/** Everything known about an attempt that this node may have started before it restarted. */
export interface RecoveryInput {
  readonly attempt: number;
  /** Undefined if the attempt is claimed but has no journal entry. */
  readonly entry: JournalEntry | undefined;
  /** The runner's findings; undefined if it has not been queried. */
  readonly facts: RunFacts | undefined;
  /** The machine has not rebooted since the journal entry, so the process may still be alive. */
  readonly isSameKernel: boolean;
  /** The register's value, as far as this node knows. */
  readonly value: Value;
  readonly self: NodeId;
  readonly onLost: OnLost;
  readonly retry: RetryPolicy;
  /** The number of the task's attempts that ended before this one. */
  readonly endedBefore: number;
  /** The current time in unix milliseconds. */
  readonly at: number;
  /** Uniform in [0, 1), for retry jitter. */
  readonly random01: number;
}

/** The process of an attempt that is known to have started. */
export interface RunSeen {
  readonly pid: number;
  readonly startedAt: number;
}

/** The recovery action. A `journal` entry must be on disk before the action is carried out. */
export type Recovery =
  /** Query the runner, then decide again with its findings. */
  | { readonly kind: "ask" }
  /** The value is older than the journal. Read the register, then decide again. */
  | { readonly kind: "read" }
  /** Still running, and its end will be reported. If `stop` is set, stop it now. */
  | { readonly kind: "adopt"; readonly run: RunSeen; readonly stop: boolean }
  /** The attempt ended or never started. Propose this command. */
  | {
      readonly kind: "change";
      readonly journal: JournalEntry;
      readonly command: Command;
      readonly run?: RunSeen;
    }
  /** The task was closed as lost or skipped. Record the real outcome as a late outcome. */
  | {
      readonly kind: "late";
      readonly journal: JournalEntry;
      readonly outcome: Outcome;
      readonly run?: RunSeen;
    }
  | { readonly kind: "nothing"; readonly journal?: JournalEntry };

/** The state of the attempt's process, regardless of the register. */
type ProcessState =
  | { readonly kind: "unasked" }
  | { readonly kind: "running"; readonly run: RunSeen }
  | { readonly kind: "ended"; readonly outcome: Outcome; readonly run?: RunSeen }
  | { readonly kind: "unstarted" };

/** The state of the attempt according to the register. */
type Standing = "claimed" | "stopping" | "given-up" | "over" | "not-yet";

/** Decides how to recover one of this node's attempts at startup (docs/protocol.md). */
export function decideRecovery(input: RecoveryInput): Recovery {
  const state = processStateOf(input);
  const standing = standingOf(input.value, input.attempt, input.self);
  if (standing === "not-yet") return { kind: "read" };
  switch (state.kind) {
    case "unasked":
      return { kind: "ask" };
    case "running": {
      const stop = standing === "stopping" || standing === "over";
      return { kind: "adopt", run: state.run, stop };
    }
    case "unstarted":
      return afterNoStart(input, standing);
    case "ended":
      return afterEnd(input, standing, state);
  }
}

function processStateOf({ entry, facts, isSameKernel, at }: RecoveryInput): ProcessState {
  switch (entry?.kind) {
    case undefined:
    case "void":
      return { kind: "unstarted" };
    case "exited":
      return { kind: "ended", outcome: entry.outcome };
    case "lost":
      return { kind: "ended", outcome: lostOutcome(at) };
    case "starting":
      return isSameKernel ? stateFromRunner(facts, at) : stateAfterReboot(facts, at);
  }
}

function stateFromRunner(facts: RunFacts | undefined, at: number): ProcessState {
  switch (facts?.kind) {
    case undefined:
      return { kind: "unasked" };
    case "running":
      return { kind: "running", run: runSeen(facts) };
    case "ended":
      return { kind: "ended", outcome: outcomeOf(facts.end), run: runSeen(facts) };
    case "voided":
      return { kind: "unstarted" };
    case "vanished":
      return { kind: "ended", outcome: lostOutcome(at), run: runSeen(facts) };
  }
}

/**
 * After a reboot, a recorded end is still valid. A missing record proves nothing, because the
 * keeper's journal is not synced and may have lost the start.
 */
function stateAfterReboot(facts: RunFacts | undefined, at: number): ProcessState {
  if (facts?.kind === "ended") return stateFromRunner(facts, at);
  const reason = "its machine rebooted, and the exit status was not recorded";
  return { kind: "ended", outcome: lostOutcome(at, reason) };
}

function runSeen({ pid, startedAt }: RunSeen): RunSeen {
  return { pid, startedAt };
}

function lostOutcome(
  at: number,
  reason = "the process ended, but its exit status was not recorded",
): Outcome {
  return { kind: "lost", at, reason };
}

function standingOf(value: Value, attempt: number, self: NodeId): Standing {
  const current = carried(value);
  if (current.n < attempt) return "not-yet";
  if (current.n > attempt || current.phase === "OPEN" || current.owner !== self) return "over";
  if (current.phase === "CLAIMED") return current.stop ? "stopping" : "claimed";
  return current.why === "lost" || current.why === "skipped" ? "given-up" : "over";
}

/** Journals `void` first, so that the attempt can never start once another may follow it. */
function afterNoStart({ entry, attempt, at }: RecoveryInput, standing: Standing): Recovery {
  const journal = { kind: "void" } as const;
  const outcome: Outcome = { kind: "stopped", at, reason: "it never started" };
  switch (standing) {
    case "claimed":
      return { kind: "change", journal, command: { kind: "release", n: attempt, at } };
    case "stopping":
      return { kind: "change", journal, command: { kind: "finish", n: attempt, outcome } };
    case "given-up":
      return { kind: "late", journal, outcome };
    case "over":
    case "not-yet":
      return entry === undefined ? { kind: "nothing" } : { kind: "nothing", journal };
  }
}

function afterEnd(
  { attempt, onLost, retry, endedBefore, at, random01 }: RecoveryInput,
  standing: Standing,
  { outcome, run }: Extract<ProcessState, { kind: "ended" }>,
): Recovery {
  const journal: JournalEntry =
    outcome.kind === "lost" ? { kind: "lost" } : { kind: "exited", outcome };
  const seen = run === undefined ? {} : { run };
  switch (standing) {
    case "claimed":
    case "stopping": {
      const stop = standing === "stopping";
      const over = { n: attempt, endedBefore, outcome, stop, onLost, retry };
      const command = commandAfter(over, at, random01);
      return { kind: "change", journal, command, ...seen };
    }
    case "given-up":
      return outcome.kind === "lost"
        ? { kind: "nothing", journal }
        : { kind: "late", journal, outcome, ...seen };
    case "over":
    case "not-yet":
      return { kind: "nothing", journal };
  }
}
