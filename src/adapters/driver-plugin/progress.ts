import type { JobStatus } from "../../core/driver/job.ts";
import { attemptKey, type RunEnd } from "../../core/store/journal.ts";
import { masked as withheld } from "../../core/task-type/mask.ts";
import type { Report } from "../../plugins/driver-messages.ts";
import type { Session } from "../../plugins/session.ts";
import { printable } from "../../plugins/stderr.ts";
import type { Clock } from "../../ports/clock.ts";
import type { DriverListener } from "../../ports/driver.ts";
import { endOf, plausibleTime, type Attempt, type Stop, type Timer } from "./attempt.ts";
import type { SecretNotes } from "./secret-notes.ts";

// How an attempt changes, and what the engine is told. The calls that follow are in calls.ts.

/** One plug-in driver. */
export interface State {
  readonly name: string;
  readonly clock: Clock;
  readonly notes: SecretNotes;
  /** By the engine's key, and by the plug-in's. */
  readonly attempts: Map<string, Attempt>;
  readonly byPluginKey: Map<string, Attempt>;
  /** Makes the call that the attempt needs next, if there is one. */
  advance(attempt: Attempt): void;
  listener?: DriverListener | undefined;
  /** The process that is ready, if there is one. */
  session?: Session | undefined;
  keepsLeases: boolean;
}

/** Each status is a replicated write. */
const jobIntervalMs = 1_000;

export function track(state: State, attempt: Attempt): void {
  state.attempts.set(attemptKey(attempt.id, attempt.attempt), attempt);
  state.byPluginKey.set(attempt.key, attempt);
}

export function untrack(state: State, attempt: Attempt): void {
  const key = attemptKey(attempt.id, attempt.attempt);
  if (state.attempts.get(key) === attempt) state.attempts.delete(key);
  state.byPluginKey.delete(attempt.key);
  if (attempt.hasSecrets) state.notes.drop(attempt.key);
}

export function setTimer(
  { clock }: State,
  { timers }: Attempt,
  timer: Timer,
  [delayMs, work]: readonly [number, () => void],
): void {
  timers.get(timer)?.();
  const cancel = clock.after(Math.max(0, delayMs), () => {
    timers.delete(timer);
    work();
  });
  timers.set(timer, cancel);
}

/** Returns why the logs are incomplete, if they are. */
export function release({ timers, logs }: Attempt, isComplete = true): string | undefined {
  for (const cancel of timers.values()) cancel();
  timers.clear();
  return logs.close(isComplete);
}

export function takeReport(state: State, report: Report): void {
  const attempt = state.byPluginKey.get(report.key);
  if (attempt === undefined || attempt.end !== undefined) return;
  // A report that precedes `inquire` may skip output, and is repeated afterwards.
  if (state.session === undefined || attempt.heardFrom !== state.session) return;
  const clean = (text = ""): string =>
    attempt.canMask || text === "" ? printable(state.notes.mask(text)) : withheld;
  switch (report.kind) {
    case "started":
      return reportStart(state, attempt, report.at);
    case "output":
      reportStart(state, attempt);
      return attempt.logs.write(report.stream, report.offset, report.data);
    case "status": {
      const id = report.job_id === undefined ? attempt.job.id : clean(report.job_id);
      return setJob(state, attempt, { id, status: clean(report.text) });
    }
    case "ended": {
      if (report.cause === "exited") reportStart(state, attempt, report.at);
      const masked = { ...report, reason: clean(report.reason) };
      return finish(state, attempt, endOf(attempt, masked, state.clock.now()));
    }
  }
}

function reportStart(state: State, attempt: Attempt, at?: number): void {
  if (attempt.isStartReported) return;
  attempt.isStartReported = true;
  const startedAt = attempt.startedAt ?? plausibleTime(attempt, at, state.clock.now());
  setStart(state, attempt, startedAt);
  state.listener?.started(attempt.id, attempt.attempt, 0, startedAt);
}

/** The timeout counts from here. */
export function setStart(state: State, attempt: Attempt, startedAt: number): void {
  const { timeoutMs, killGraceMs: graceMs } = attempt.journal;
  attempt.startedAt = startedAt;
  if (timeoutMs === 0) return;
  const expire = (): void => requestStop(state, attempt, { cause: "timedout", graceMs });
  const leftMs = startedAt + timeoutMs - state.clock.now();
  if (leftMs > 0) setTimer(state, attempt, "timeout", [leftMs, expire]);
  else expire();
}

/** A lease is never shortened, except that 0 revokes it. */
export function setLease(state: State, attempt: Attempt, leaseMs: number): void {
  if (attempt.end !== undefined || attempt.stop?.graceMs === 0) return;
  const lapse = (): void => requestStop(state, attempt, { cause: "lapsed", graceMs: 0 });
  if (leaseMs === 0) return lapse();
  const leaseEnd = state.clock.monotonic() + leaseMs;
  if (leaseEnd <= (attempt.leaseEnd ?? 0)) return;
  attempt.leaseEnd = leaseEnd;
  setTimer(state, attempt, "lease", [leaseMs, lapse]);
  state.advance(attempt);
}

/** The first cause stays. A later request can only shorten the grace. */
export function requestStop(state: State, attempt: Attempt, stop: Stop): void {
  const before = attempt.stop;
  if (attempt.end !== undefined || (before !== undefined && before.graceMs <= stop.graceMs)) return;
  attempt.stop = { cause: before?.cause ?? stop.cause, graceMs: stop.graceMs };
  if (attempt.unsent === undefined) return state.advance(attempt);
  voidAttempt(state, attempt, "it was stopped before the plug-in received it");
}

export function setJob(state: State, attempt: Attempt, job: JobStatus): void {
  attempt.job = job;
  const { jobReported: before, timers } = attempt;
  if (attempt.end !== undefined || timers.has("job")) return;
  if (job.id === before.id && job.status === before.status) return;
  attempt.jobReported = job;
  setTimer(state, attempt, "job", [jobIntervalMs, () => setJob(state, attempt, attempt.job)]);
  state.listener?.jobChanged(attempt.id, attempt.attempt, job);
}

export function finish(state: State, attempt: Attempt, end: RunEnd): void {
  const { id, job, jobReported } = attempt;
  const missing = release(attempt);
  const reason = [end.reason, missing].filter(Boolean).join("; ");
  attempt.end = missing === undefined ? end : { ...end, reason, unwrittenBytes: 0 };
  if (job.id !== jobReported.id) state.listener?.jobChanged(id, attempt.attempt, job);
  state.listener?.ended(id, attempt.attempt, attempt.end);
}

/** The attempt has not started and never will. */
export function voidAttempt(state: State, attempt: Attempt, reason: string): void {
  attempt.end = { cause: "unstartable", at: state.clock.now(), reason };
  release(attempt);
  untrack(state, attempt);
  // The engine may be calling `launch` or `stop` right now.
  queueMicrotask(() => state.listener?.voided(attempt.id, attempt.attempt, reason));
}
