import { neverStarted } from "../../core/register/commands.ts";
import { killedExitCode } from "../../core/resources/breach.ts";
import type { RunEnd } from "../../core/store/journal.ts";
import type { ListedJob, Notices } from "./dialect.ts";
import {
  type Jobs,
  type Memory,
  type ScriptOutcome,
  type Seen,
  type Verdict,
  usageOf,
} from "./state.ts";

/** Everything that decides an attempt's next step. */
export interface Situation {
  readonly memory: Readonly<Memory>;
  readonly seen: Seen;
  /** Taken before `seen`, so a job that is gone here has written all that it will. */
  readonly jobs: Jobs;
  readonly notices: Notices;
  readonly title: string;
  readonly listsCancelledJobs: boolean;
  readonly stateDirectory: string;
  readonly pollIntervalMs: number;
  readonly monotonic: number;
  /** Unix milliseconds. */
  readonly now: number;
}

export type Step =
  | { readonly kind: "wait" }
  | { readonly kind: "submit"; readonly hasExecFailed?: boolean }
  /** Take the lock. The verdict holds only if that succeeds. */
  | { readonly kind: "lock"; readonly verdict: Verdict }
  | { readonly kind: "conclude"; readonly verdict: Verdict };

/**
 * How long a job must be silent, and gone according to the controller, before its outcome counts as
 * missing. It covers several beats, and a file that a network file system shows late.
 */
export const settleMs = 10_000;

/** A vanished job was forgotten by the controller, or cannot start. A second one shows which. */
const submissionsMax = 2;

const wait = { kind: "wait" } as const;

export function nextStep(situation: Situation): Step {
  const { memory, seen } = situation;
  if (seen.lock === "free") return beforeStart(situation);
  if (seen.lock === "driver" || !memory.mayHaveRun) return conclude(unstarted(situation));
  const verdict =
    seen.outcome === undefined ? withoutOutcome(situation) : withOutcome(situation, seen.outcome);
  if (verdict?.kind !== "ended") return verdict === undefined ? wait : conclude(verdict);
  return conclude(ended({ ...verdict.end, ...(seen.outcome && usageOf(seen.outcome)) }));
}

function conclude(verdict: Verdict): Step {
  return { kind: "conclude", verdict };
}

function ended(end: RunEnd): Verdict {
  return { kind: "ended", end };
}

function unstarted({ memory, now }: Situation): Verdict {
  if (memory.stop?.cause === "stopped") {
    return ended({ cause: "stopped", at: now, reason: neverStarted });
  }
  const why = memory.stop === undefined ? "it was withdrawn" : "its lease expired";
  return memory.refusal ?? { kind: "voided", reason: `The job did not start, because ${why}.` };
}

function beforeStart(situation: Situation): Step {
  const { memory, jobs } = situation;
  if (memory.stop ?? memory.refusal) return { kind: "lock", verdict: unstarted(situation) };
  if (memory.submission === "never") return { kind: "submit" };
  if (memory.submission === "underway" || jobs === undefined) return wait;
  if (jobs.some(({ phase }) => phase === "pending" || phase === "running")) return wait;
  const last = jobs.at(-1);
  return resubmission(situation, last) ?? { kind: "lock", verdict: failedLaunch(situation, last) };
}

/** A job that somebody may have deleted must not come back. */
function resubmission(situation: Situation, last: ListedJob | undefined): Step | undefined {
  const accepted = situation.memory.jobIds.length;
  if (accepted >= submissionsMax) return undefined;
  const hasExecFailed = last?.hasExecFailed ?? situation.notices.hasExecFailed;
  if (hasExecFailed) return { kind: "submit", hasExecFailed };
  const mayBeDeleted = last !== undefined || (accepted > 0 && !situation.listsCancelledJobs);
  return mayBeDeleted ? undefined : { kind: "submit" };
}

function failedLaunch(situation: Situation, job: ListedJob | undefined): Verdict {
  const { title, memory, stateDirectory, now } = situation;
  const how = job === undefined ? "left the queue" : `ended as ${job.detail}`;
  const what = `${title} job ${job?.id ?? memory.jobIds.at(-1)} ${how} before the command started.`;
  if (job?.isHostLost) return { kind: "voided", reason: what };
  const advice = `If nobody cancelled it, check that compute hosts can write to ${stateDirectory}.`;
  return ended({ cause: "unstartable", at: now, reason: `${what} ${advice}` });
}

function withOutcome(situation: Situation, outcome: ScriptOutcome): Verdict | undefined {
  const { cause, status: exitCode, detail, at } = outcome;
  switch (cause) {
    case "unstarted":
      return situation.memory.stop === undefined && detail === "signalled"
        ? explained(situation, { cause: "unstartable", at }, "was terminated before the command")
        : unstarted(situation);
    case "unstartable":
      return ended({ cause, at, reason: `The job could not start the command: ${detail}.` });
    case "lapsed":
      return ended({ cause, at, reason: "The attempt's lease expired, so its job killed it." });
    case "timedout":
    case "stopped":
      return ended({ cause, at, exitCode, ...(exitCode === killedExitCode && { isKilled: true }) });
    // A command that handles TERM and exits with 0 has still not done its work.
    case "signalled":
      return explained(situation, { cause: "exited", at, signal: "SIGTERM" }, "was terminated");
    case "exited":
      return killedStatuses.has(exitCode)
        ? explained(situation, { cause, at, exitCode })
        : ended({ cause, at, exitCode });
  }
}

/** By KILL or TERM, which may be the batch system's doing, as for a memory limit. */
const killedStatuses = new Set([128 + 9, 128 + 15]);

/** Waits for the controller's explanation of an end, but not for long. */
function explained(situation: Situation, end: RunEnd, otherwise?: string): Verdict | undefined {
  const { memory, jobs, monotonic, pollIntervalMs } = situation;
  if (memory.stop !== undefined) return ended({ ...end, cause: memory.stop.cause });
  const isOverdue = monotonic > memory.changedAt + 2 * pollIntervalMs + settleMs;
  if (!isGone(jobs) && !isOverdue) return undefined;
  const reason = otherwise && `${jobText(situation)} ${otherwise}.`;
  return ended({ ...end, ...(reason && { reason }), ...explanation(situation) });
}

function withoutOutcome(situation: Situation): Verdict | undefined {
  const { memory, seen, jobs, monotonic, stateDirectory, now: at } = situation;
  if (!isGone(jobs) || monotonic < memory.aliveAt + settleMs) return undefined;
  const terminated = { signal: "SIGTERM", reason: `${jobText(situation)} was terminated.` };
  const known = explanation(situation) ?? (seen.isSignalled ? terminated : undefined);
  if (known !== undefined) {
    return ended({
      cause: "exited",
      at,
      ...known,
      ...(memory.stop && { cause: memory.stop.cause }),
    });
  }
  const what = seen.lock === "missing" ? `${stateDirectory} is missing` : "it left no exit status";
  return ended({ cause: "lost", at, reason: `${jobText(situation)} is gone, and ${what}.` });
}

export function isGone(jobs: Jobs): boolean {
  return jobs?.every(({ phase }) => phase !== "running") ?? false;
}

/** The controller's account of the job that had the lock. */
function explanation(situation: Situation): Partial<RunEnd> | undefined {
  const { jobs = [], seen } = situation;
  const { kill } = situation.notices;
  if (kill !== undefined) return endBy(kill, `${jobText(situation)} was killed: ${kill.detail}.`);
  const job = jobs.length === 1 ? jobs[0] : jobs.find(({ id }) => id === seen.started?.jobId);
  if (job === undefined || job.phase === "running") return undefined;
  if (job.hasEndedCleanly && wasSignalled(seen)) return undefined;
  const named = `${situation.title} job ${job.id}`;
  if (job.phase === "pending") {
    return { cause: "lost", reason: `${named} was requeued. It will not run the command again.` };
  }
  return endBy(job, `${named} ended as ${job.detail}.`);
}

function wasSignalled({ isSignalled, outcome }: Seen): boolean {
  return isSignalled === true || outcome?.cause === "signalled";
}

function endBy(job: Partial<ListedJob>, reason: string): Partial<RunEnd> {
  if (job.isOverTime) return { cause: "timedout", reason };
  if (job.isOverMemory) return { reason, breach: "out-of-memory" };
  return job.isHostLost ? { cause: "lost", reason } : { reason };
}

function jobText({ title, seen, memory }: Situation): string {
  const id = seen.started?.jobId || memory.jobIds.at(-1);
  return id === undefined ? `The ${title} job` : `${title} job ${id}`;
}

/** A script that has the lock normally ends by itself, which keeps the accounting true. */
export function shouldCancel(memory: Readonly<Memory>, job: ListedJob, monotonic: number): boolean {
  const { verdict, stop, mayHaveRun, changedAt } = memory;
  if (job.phase === "ended") return false;
  if (verdict === undefined)
    return stop !== undefined && monotonic > stop.at + stop.graceMs + settleMs;
  return job.phase !== "running" || !mayHaveRun || monotonic > changedAt + settleMs;
}

/** Whether no job of a concluded attempt is left, or can still appear. */
export function isCleared(memory: Readonly<Memory>, jobs: Jobs, monotonic: number): boolean {
  const { submission, changedAt } = memory;
  if (submission === "never" || submission === "underway") return submission === "never";
  if (submission === "unsure" && monotonic < changedAt + settleMs) return false;
  return jobs?.every(({ phase }) => phase === "ended") ?? false;
}
