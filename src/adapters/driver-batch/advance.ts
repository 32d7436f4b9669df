import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import { type Attempt, checkLease } from "./attempt.ts";
import type { Controller } from "./controller.ts";
import { isCleared, isGone, nextStep, type Step } from "./decide.ts";
import type { Dialect, JobRequest, Notices } from "./dialect.ts";
import type { StateFiles } from "./state-files.ts";
import type { Jobs, Seen, Verdict } from "./state.ts";

export interface AdvanceDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly files: StateFiles;
  readonly controller: Controller;
  readonly dialect: Dialect;
  readonly pollIntervalMs: number;
  /** The queues in which a host could not execute a script in place. */
  readonly noexecQueues: Set<string | undefined>;
  wake(attempt: Attempt): void;
}

const outputCharactersMax = 300;

/**
 * Reads an attempt's files and takes its next step. The daemon may die between any two calls in
 * here. Returns true when the attempt's directory has been removed.
 */
export async function advance(deps: AdvanceDeps, attempt: Attempt): Promise<boolean> {
  const { clock, files, controller, dialect, pollIntervalMs } = deps;
  await attempt.open?.();
  attempt.open = undefined;
  if (attempt.verdict !== undefined) return clear(deps, attempt);
  const since = attempt.changedAt;
  const listed = controller.jobs(attempt.jobName, since);
  // Only a listing has the id of a job whose submission got no answer.
  if (attempt.submission === "unsure") await recordJobs(deps, attempt, listed);
  const seen = await files.look(attempt.name);
  const notices = await noticesOf(deps, attempt, listed);
  const monotonic = clock.monotonic();
  observe(attempt, seen, listed, monotonic);
  checkLease(attempt, monotonic);
  const step = nextStep({
    memory: attempt,
    seen,
    jobs: attempt.changedAt === since ? listed : undefined,
    notices,
    title: dialect.title,
    listsCancelledJobs: dialect.listsCancelledJobs === true,
    stateDirectory: files.pathOf(attempt.name),
    pollIntervalMs,
    monotonic,
    now: clock.now(),
  });
  if (step.kind === "wait") await writeOrders(deps, attempt, seen);
  await copyLogs(deps, attempt, step.kind === "conclude");
  await take(deps, attempt, step);
  return false;
}

/** PBS delivers a job's output only when the job ends. */
async function noticesOf(
  { files, dialect }: AdvanceDeps,
  { name }: Attempt,
  jobs: Jobs,
): Promise<Notices> {
  if (!dialect.readNotices || !jobs?.every(({ phase }) => phase === "ended")) return {};
  return dialect.readNotices(await files.output(name));
}

async function copyLogs({ files }: AdvanceDeps, attempt: Attempt, isLast: boolean): Promise<void> {
  const { name, plan, mayHaveRun } = attempt;
  if (!mayHaveRun || !plan?.secrets?.length) return;
  attempt.logCopies ??= files.logCopies(name, plan);
  for (const copy of attempt.logCopies) await copy(isLast);
}

function observe(attempt: Attempt, seen: Seen, jobs: Jobs, monotonic: number): void {
  const before = attempt.seen;
  attempt.seen = seen;
  if (seen.lock !== "missing") attempt.mayHaveRun = seen.lock === "job";
  else if (before !== undefined && before.lock !== "missing") attempt.mayHaveRun = true;
  const hasMoved = seen.lock !== before?.lock || seen.outcome?.cause !== before.outcome?.cause;
  if (hasMoved && attempt.mayHaveRun) attempt.changedAt = monotonic;
  if (seen.beat !== before?.beat) attempt.beatSeenAt = monotonic;
  if (hasMoved || seen.beat !== before.beat || !isGone(jobs)) attempt.aliveAt = monotonic;
}

async function take(deps: AdvanceDeps, attempt: Attempt, step: Step): Promise<void> {
  const { files, clock } = deps;
  if (step.kind === "wait") return;
  if (step.kind === "submit") return void submit(deps, attempt, step.hasExecFailed);
  if (step.kind === "lock" && !(await files.lock(attempt.name))) return;
  // Readers find a log that could not be moved.
  if (attempt.plan && attempt.mayHaveRun) {
    await files.collectLogs(attempt.plan.directory).catch(() => undefined);
  }
  if (attempt.mayHaveRun && attempt.seen?.lock === "job" && !attempt.seen.outcome) {
    // The script may only be cut off. Trying is enough, because it also ends without a directory.
    await files.writeStop(attempt.name, { cause: "stopped", graceMs: 0 }).catch(() => undefined);
  }
  attempt.verdict = await withOutput(deps, attempt, step.verdict);
  attempt.changedAt = clock.monotonic();
}

/** Adds the script's own messages to the reason why it could not start the command. */
async function withOutput({ files }: AdvanceDeps, { name }: Attempt, verdict: Verdict) {
  if (verdict.kind !== "ended" || verdict.end.cause !== "unstartable") return verdict;
  const text = await files.output(name);
  const output = text.trim().slice(-outputCharactersMax).replaceAll("\n", "; ");
  const reason = `${verdict.end.reason} The job wrote: ${output}`;
  return output === "" ? verdict : { ...verdict, end: { ...verdict.end, reason } };
}

/** Runs beside `advance`, so that a slow controller does not delay a cancellation. */
async function submit(deps: AdvanceDeps, attempt: Attempt, hasExecFailed?: boolean): Promise<void> {
  const { clock, controller, dialect } = deps;
  const { plan, submission: before } = attempt;
  if (plan === undefined) return;
  attempt.submission = "underway";
  const isWanted = () => attempt.seen?.lock === "free" && !attempt.verdict && !attempt.stop;
  if (hasExecFailed) avoidExec(deps, plan.job);
  const isExecutable = await canExecute(deps, attempt, plan.job);
  const result = await controller.submit({ ...plan.job, isExecutable }, isWanted);
  if (result?.kind === "submitted") {
    await addJobIds(deps, attempt, [result.id]);
  } else if (result?.kind === "rejected") {
    const reason = `${dialect.title} rejected the job: ${result.message}`;
    attempt.refusal = { kind: "ended", end: { cause: "unstartable", at: clock.now(), reason } };
  }
  const isFirst = result?.kind === "submitted" && before === "never";
  attempt.submission = result?.kind === "unanswered" ? "unsure" : isFirst ? "sure" : before;
  attempt.changedAt = clock.monotonic();
  deps.wake(attempt);
}

/** Otherwise each later task would wait in the queue twice. */
function avoidExec({ log, noexecQueues }: AdvanceDeps, { queue, script }: JobRequest): void {
  log.warn("a compute host cannot execute a job's script; using /bin/sh", { queue, script });
  noexecQueues.add(queue);
}

async function canExecute(deps: AdvanceDeps, { name }: Attempt, { queue }: JobRequest) {
  return !deps.noexecQueues.has(queue) && (await deps.files.canExecuteScript(name));
}

async function recordJobs(deps: AdvanceDeps, attempt: Attempt, jobs: Jobs = []): Promise<void> {
  const ids = jobs.map(({ id }) => id).filter((id) => !attempt.jobIds.includes(id));
  if (ids.length > 0) await addJobIds(deps, attempt, ids);
}

async function addJobIds({ files }: AdvanceDeps, attempt: Attempt, ids: readonly string[]) {
  attempt.jobIds = [...attempt.jobIds, ...ids];
  const { name, plan, jobIds } = attempt;
  // Without the id, the next daemon still finds the job by its name.
  if (plan !== undefined) await files.writePlan(name, { ...plan, jobIds }).catch(() => undefined);
}

async function writeOrders({ files, clock }: AdvanceDeps, attempt: Attempt, seen: Seen) {
  const { name, stop, leaseUntil, written, plan } = attempt;
  if (seen.lock === "missing") return;
  if (stop !== undefined && stop !== written.stop) {
    await files.writeStop(name, stop);
    written.stop = stop;
  }
  if (leaseUntil === undefined || stop?.cause === "lapsed") return;
  if (seen.lock === "free" && plan?.isLeased === false) {
    await files.writeLease(name, 0);
    attempt.plan = { ...plan, isLeased: true };
  }
  if (seen.beat === undefined || leaseUntil === written.leaseUntil) return;
  // The compute host's clock was at or past its beat when that was first seen, so this deadline is
  // never too late. A suspended job has no new beat, and must still find its lease valid.
  const since = attempt.beatSeenAt ?? clock.monotonic();
  await files.writeLease(name, seen.beat + Math.max(1, leaseUntil - since));
  written.leaseUntil = leaseUntil;
}

async function clear({ controller, files, clock }: AdvanceDeps, attempt: Attempt) {
  const { verdict, told, isAcknowledged, jobName, changedAt } = attempt;
  // The engine does not acknowledge a voided attempt, and a missing directory means the same.
  if (!isAcknowledged && !(verdict?.kind === "voided" && told.verdict)) return false;
  if (!isCleared(attempt, controller.jobs(jobName, changedAt), clock.monotonic())) return false;
  await files.remove(attempt.name);
  return true;
}
