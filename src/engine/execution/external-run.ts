import type { TaskId } from "../../core/ids.ts";
import { neverStarted } from "../../core/register/commands.ts";
import type { ExternalTerms, RunEnd } from "../../core/store/journal.ts";
import type { Clock } from "../../ports/clock.ts";
import type { RunnerListener, RunRequest } from "../../ports/runner.ts";
import { createTimer, type Timer } from "../base/timer.ts";

/** An attempt that was assigned to an external worker. */
export interface OfferedAttempt {
  readonly id: TaskId;
  readonly attempt: number;
  /** The worker's id. The worker may no longer exist. */
  readonly worker: string;
  readonly terms: ExternalTerms;
  /** 0 means no timeout. */
  readonly timeoutMs: number;
  readonly killGraceMs: number;
  /** Absent if an earlier daemon assigned the attempt. */
  readonly request?: RunRequest;
}

/** The attempt's status. The worker may be executing it while it is `running` or `ending`. */
export type ExternalRunStatus =
  | { readonly kind: "offered" | "running" }
  | { readonly kind: "ending"; readonly cause: "stopped" | "timedout" }
  /** Kept until acknowledged, because the outcome cannot be recorded while the store is down. */
  | { readonly kind: "over"; readonly end: RunEnd };

/**
 * One external attempt, from its offer to its end. The node cannot kill it. Instead, it asks the
 * worker to stop when the worker next calls, and considers a worker that does not call to be gone.
 */
export interface ExternalRun extends OfferedAttempt {
  status(): ExternalRunStatus;
  begin(): void;
  /** Records a heartbeat. This does not extend the deadline of an attempt that is `ending`. */
  heartbeat(): void;
  /** The worker reports that the attempt has ended. */
  end(end: RunEnd): void;
  /** Asks the worker to stop. The worker has its heartbeat timeout plus `graceMs` to confirm. */
  stop(cause: "stopped" | "timedout", graceMs: number): void;
  /**
   * Sets the lease to expire `leaseMs` from now. The attempt then ends, whatever its worker does.
   */
  extend(leaseMs: number): void;
  /** Cancels the attempt's timers, so that it reports nothing further. */
  drop(): void;
}

interface State {
  readonly clock: Clock;
  readonly listener: RunnerListener;
  readonly assignment: OfferedAttempt;
  readonly heartbeatTimer: Timer;
  readonly timeout: Timer;
  readonly lease: Timer;
  status: ExternalRunStatus;
}

/** `startedAt` (Unix milliseconds) is set if the attempt started under an earlier daemon. */
export function createExternalRun(
  clock: Clock,
  listener: RunnerListener,
  assignment: OfferedAttempt,
  startedAt?: number,
): ExternalRun {
  const state: State = {
    clock,
    listener,
    assignment,
    heartbeatTimer: createTimer(clock),
    timeout: createTimer(clock),
    lease: createTimer(clock),
    status: { kind: startedAt === undefined ? "offered" : "running" },
  };
  heartbeat(state);
  if (startedAt !== undefined) startTimeout(state, clock.now() - startedAt);
  return {
    ...assignment,
    status: () => state.status,
    begin: () => begin(state),
    heartbeat: () => heartbeat(state),
    end(end) {
      const { status } = state;
      close(state, status.kind === "ending" ? { ...end, cause: status.cause } : end);
    },
    stop: (cause, graceMs) => stop(state, cause, graceMs),
    extend(leaseMs) {
      if (state.status.kind === "over") return;
      state.lease.set(leaseMs, () => lose(state, "lapsed", leaseExpired));
    },
    drop: () => drop(state),
  };
}

/** The node does not know an external worker's processes. */
export const noPid = 0;
const leaseExpired = "the attempt's lease expired because its node was cut off from the cluster";

function begin(state: State): void {
  const { assignment, listener, clock } = state;
  if (state.status.kind !== "offered") return;
  state.status = { kind: "running" };
  heartbeat(state);
  startTimeout(state, 0);
  listener.started(assignment.id, assignment.attempt, noPid, clock.now());
}

function heartbeat(state: State): void {
  const { status, heartbeatTimer, listener, assignment } = state;
  if (status.kind !== "offered" && status.kind !== "running") return;
  const { silenceMsMax } = assignment.terms;
  const reason = `its worker ${assignment.worker} sent no heartbeat for ${silenceMsMax / 1_000} s`;
  heartbeatTimer.set(silenceMsMax, () => {
    if (status.kind === "running") return lose(state, "lost", reason);
    drop(state);
    listener.voided(assignment.id, assignment.attempt, reason);
  });
}

function startTimeout(state: State, elapsedMs: number): void {
  const { timeoutMs, killGraceMs } = state.assignment;
  if (timeoutMs === 0) return;
  state.timeout.set(timeoutMs - elapsedMs, () => stop(state, "timedout", killGraceMs));
}

function stop(state: State, cause: "stopped" | "timedout", graceMs: number): void {
  const { status, clock, heartbeatTimer, assignment } = state;
  if (status.kind === "offered") {
    return close(state, { cause, at: clock.now(), reason: neverStarted });
  }
  if (status.kind !== "running") return;
  state.status = { kind: "ending", cause };
  const reason = `its worker ${assignment.worker} did not confirm that it stopped`;
  heartbeatTimer.set(assignment.terms.silenceMsMax + graceMs, () => lose(state, "lost", reason));
}

function lose(state: State, cause: "lost" | "lapsed", reason: string): void {
  close(state, { cause, at: state.clock.now(), reason });
}

function close(state: State, end: RunEnd): void {
  if (state.status.kind === "over") return;
  state.status = { kind: "over", end };
  drop(state);
  state.listener.ended(state.assignment.id, state.assignment.attempt, end);
}

function drop({ heartbeatTimer, timeout, lease }: State): void {
  for (const timer of [heartbeatTimer, timeout, lease]) timer.clear();
}
