import type { TaskId } from "../../core/ids.ts";
import type { ExternalTerms, RunEnd } from "../../core/journal.ts";
import { neverStarted } from "../../core/register/commands.ts";
import type { Clock } from "../../ports/clock.ts";
import type { RunnerListener, RunRequest } from "../../ports/runner.ts";
import { createTimer, type Timer } from "../base/timer.ts";

/** What an external worker was given. */
export interface GivenAttempt {
  readonly id: TaskId;
  readonly attempt: number;
  /** Id of the worker, which may be gone by now. */
  readonly worker: string;
  readonly terms: ExternalTerms;
  /** 0 is none. */
  readonly timeoutMs: number;
  readonly killGraceMs: number;
  /** Absent where an earlier daemon gave it. */
  readonly request?: RunRequest;
}

/** Where it stands; its worker works on it, or may, while it is `running` or `ending`. */
export type Stand =
  | { readonly kind: "offered" | "running" }
  | { readonly kind: "ending"; readonly cause: "stopped" | "timedout" }
  /** Kept until it is acknowledged: while the store is away nobody takes the word. */
  | { readonly kind: "over"; readonly end: RunEnd };

/**
 * One attempt from the offer to its end. Nothing can be ended by force here: a worker is told to
 * stop when it calls, and one that does not call is gone.
 */
export interface ExternalRun extends GivenAttempt {
  stand(): Stand;
  begin(): void;
  /** The worker has called. */
  heard(): void;
  /** The worker says that it is over. */
  end(end: RunEnd): void;
  /** It has to end: the worker gets `graceMs` for that from its next call on. */
  stop(cause: "stopped" | "timedout", graceMs: number): void;
  /** It may live so long from now on, and then is over, whatever its worker does. */
  extend(leaseMs: number): void;
  /** Nothing more is told of it. */
  drop(): void;
}

interface State {
  readonly clock: Clock;
  readonly told: RunnerListener;
  readonly given: GivenAttempt;
  readonly silence: Timer;
  readonly timeout: Timer;
  readonly lease: Timer;
  stand: Stand;
}

/** `startedAt`, in unix milliseconds: an earlier daemon saw it begin. */
export function createExternalRun(
  clock: Clock,
  told: RunnerListener,
  given: GivenAttempt,
  startedAt?: number,
): ExternalRun {
  const state: State = {
    clock,
    told,
    given,
    silence: createTimer(clock),
    timeout: createTimer(clock),
    lease: createTimer(clock),
    stand: { kind: startedAt === undefined ? "offered" : "running" },
  };
  heard(state);
  if (startedAt !== undefined) limit(state, clock.now() - startedAt);
  return {
    ...given,
    stand: () => state.stand,
    begin: () => begin(state),
    heard: () => heard(state),
    end(end) {
      const { stand } = state;
      close(state, stand.kind === "ending" ? { ...end, cause: stand.cause } : end);
    },
    stop: (cause, graceMs) => stop(state, cause, graceMs),
    extend(leaseMs) {
      if (state.stand.kind === "over") return;
      state.lease.set(leaseMs, () => lose(state, "lapsed", cutOff));
    },
    drop: () => drop(state),
  };
}

/** A worker's processes are its own affair. */
export const noPid = 0;
const cutOff = "its node was cut off: the lease of this attempt ended";

function begin(state: State): void {
  const { given, told, clock } = state;
  if (state.stand.kind !== "offered") return;
  state.stand = { kind: "running" };
  heard(state);
  limit(state, 0);
  told.started(given.id, given.attempt, noPid, clock.now());
}

/** One that has to end has its time for that, however often its worker calls. */
function heard(state: State): void {
  const { stand, silence, told, given } = state;
  if (stand.kind !== "offered" && stand.kind !== "running") return;
  const { silenceMsMax } = given.terms;
  const reason = `its worker ${given.worker} was not heard of for ${silenceMsMax / 1_000} s`;
  silence.set(silenceMsMax, () => {
    if (stand.kind === "running") return lose(state, "lost", reason);
    drop(state);
    told.voided(given.id, given.attempt, reason);
  });
}

function limit(state: State, sinceMs: number): void {
  const { timeoutMs, killGraceMs } = state.given;
  if (timeoutMs === 0) return;
  state.timeout.set(timeoutMs - sinceMs, () => stop(state, "timedout", killGraceMs));
}

function stop(state: State, cause: "stopped" | "timedout", graceMs: number): void {
  const { stand, clock, silence, given } = state;
  if (stand.kind === "offered") {
    return close(state, { cause, at: clock.now(), reason: neverStarted });
  }
  if (stand.kind !== "running") return;
  state.stand = { kind: "ending", cause };
  const reason = `its worker ${given.worker} did not say that it has stopped`;
  silence.set(given.terms.silenceMsMax + graceMs, () => lose(state, "lost", reason));
}

function lose(state: State, cause: "lost" | "lapsed", reason: string): void {
  close(state, { cause, at: state.clock.now(), reason });
}

function close(state: State, end: RunEnd): void {
  if (state.stand.kind === "over") return;
  state.stand = { kind: "over", end };
  drop(state);
  state.told.ended(state.given.id, state.given.attempt, end);
}

function drop({ silence, timeout, lease }: State): void {
  for (const timer of [silence, timeout, lease]) timer.clear();
}
