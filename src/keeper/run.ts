import type { RunName } from "../contract/keeper/line-fields.ts";
import type { StartLine } from "../contract/keeper/protocol.ts";
import type { Reason } from "../core/causes.ts";
import type { RunControl } from "../core/driver/control.ts";
import { pidsLimitReached, survivedKills } from "../core/resources/breach.ts";
import { graceRanOut } from "../core/stop/grace.ts";
import type { Stop } from "../core/stop/stop.ts";
import type { RunEnd, RunFacts } from "../core/store/journal.ts";
import { execPrefix } from "../core/stream/request.ts";
import { type JournalLine, type PastRun, runKey } from "./journal-lines.ts";
import type { Confinement, Guard } from "./limits/guard.ts";
import type { Loss } from "./output/disk.ts";
import type { Output } from "./output/output.ts";
import { killedJobs, type Leftover, leftoverText } from "./process/background-jobs.ts";
import { readProcess, sparingNoncePrefix } from "./process/processes.ts";
import type { ChildExit } from "./process/spawner.ts";
import { nothing } from "./timer.ts";
import { createMeter, type Meter, usageOf } from "./usage/meter.ts";

/** The in-memory state of an attempt, mirrored by the journal. */
export interface Run extends RunName {
  readonly key: string;
  readonly nonce: string;
  timeoutMs: number;
  readonly killGraceMs: number;
  /** Undefined for `exec`, if it was voided, or if a keeper of version 0.1.0 started it. */
  readonly directory: string | undefined;
  /** When the start was requested, in Unix milliseconds. */
  readonly askedAt: number;
  /** True if this keeper started it and will see its exit status. False for an inherited run. */
  readonly isChild: boolean;
  phase: "starting" | "running" | "over";
  /** 0 if unknown or not started. */
  pid: number;
  session: number;
  /** Not looked up for runs that end immediately. */
  startTicks: number | undefined;
  startedAt: number;
  /** The pid has been journaled and reported. */
  isIntroduced: boolean;
  /** Set when the command's own process has exited. */
  exit: ChildExit | undefined;
  stopCause: "stopped" | "timedout" | "lapsed" | "breached" | undefined;
  /** Set once it is cancelled or has timed out. */
  stop?: Stop;
  /** A cancellation or timeout that came after the command had exited. */
  lateStopCause: "stopped" | "timedout" | undefined;
  /** The processes that outlived the command and had to be killed, by pid. */
  killedLeftovers: Map<number, Leftover> | undefined;
  /** All processes are gone. The run ends when its output is written. */
  isGone: boolean;
  output: Output | undefined;
  /** The values to mask. They are only ever in memory, and only until the run ends. */
  secrets: readonly string[];
  /** Its variables, for `exec`. The same holds for them. */
  started: Pick<StartLine, "environment" | "masked" | "hidden"> | undefined;
  /** Deadline for SIGKILL, in `performance.now()` time. `stop` may bring it forward. */
  killAtMs: number;
  /** Pids of other users' processes, which the keeper is not permitted to signal. */
  readonly beyondReach: Set<number>;
  end: RunEnd | undefined;
  /** The reason why the attempt never started and never will. */
  voided: string | undefined;
  /** The outcome can be forgotten as soon as the run ends. */
  isAcknowledged: boolean;
  /** Timeout deadline, in `performance.now()` time. */
  dueAtMs: number;
  /** Lease expiry in milliseconds since boot, or undefined if there is no lease. */
  leaseUntilMs: number | undefined;
  cancelSweep: () => void;
  /** Undefined if the run has no limits. */
  confinement: Confinement | undefined;
  guards: readonly Guard[];
  /** When the guards last checked, in `performance.now()` time. */
  checkedAtMs: number;
  /** The reason why a limit ends the run. */
  breach: Reason | undefined;
  /** The processes that were killed for lack of memory while the rest went on. */
  oomKills: { readonly reason: Reason; readonly count: number } | undefined;
  /** The `pids` limit kept it from starting a process or thread. */
  wasForkRefused: boolean;
  readonly meter: Meter;
  /** Set if the command is only a client of the work. */
  control: RunControl | undefined;
  teardownFailure: string | undefined;
  /** Absent if it runs as the keeper's user, or was inherited. */
  userId?: number | undefined;
  /** The live runs of `exec` that end with this one. */
  guests?: Set<Run>;
  /** Called when this run of `exec` is over, if it is a guest. */
  left?: () => void;
  /** Set while this run's end waits for its guests. */
  afterGuests?: () => void;
  /** Why this run of `exec` was stopped, if that was because its task has ended. */
  dismissal?: string;
}

export type RunInit = Pick<
  Run,
  | "id"
  | "attempt"
  | "nonce"
  | "timeoutMs"
  | "killGraceMs"
  | "directory"
  | "askedAt"
  | "isChild"
  | "leaseUntilMs"
>;

export function createRun(init: RunInit): Run {
  return {
    ...init,
    key: runKey(init),
    phase: "starting",
    pid: 0,
    session: 0,
    startTicks: undefined,
    startedAt: init.askedAt,
    isIntroduced: false,
    exit: undefined,
    stopCause: undefined,
    lateStopCause: undefined,
    killedLeftovers: undefined,
    isGone: false,
    output: undefined,
    secrets: [],
    started: undefined,
    killAtMs: Number.POSITIVE_INFINITY,
    beyondReach: new Set(),
    end: undefined,
    voided: undefined,
    isAcknowledged: false,
    dueAtMs: Number.POSITIVE_INFINITY,
    cancelSweep: nothing,
    confinement: undefined,
    guards: [],
    checkedAtMs: 0,
    breach: undefined,
    oomKills: undefined,
    wasForkRefused: false,
    meter: createMeter(),
    control: undefined,
    teardownFailure: undefined,
  };
}

export function runFromPast(past: PastRun): Run {
  const { id, attempt, start, lease, voided } = past;
  const { nonce = "", timeoutMs = 0, killGraceMs = 0, at: askedAt = 0 } = start ?? {};
  const run = createRun({
    id,
    attempt,
    nonce,
    timeoutMs,
    killGraceMs,
    directory: start?.directory,
    askedAt,
    isChild: false,
    leaseUntilMs: lease?.untilMs,
  });
  run.voided = voided?.reason;
  if (start?.limits !== undefined) {
    run.confinement = { limits: start.limits, cgroups: start.cgroups ?? {} };
  }
  run.control = start?.control;
  takeProcess(run, past);
  run.phase = run.end === undefined && run.voided === undefined ? "running" : "over";
  return run;
}

/** The nonce has this, so that it is in the journal and in each of the run's processes. */
export function isSparing({ nonce }: Run): boolean {
  return nonce.startsWith(sparingNoncePrefix);
}

export function isExec({ id }: RunName): boolean {
  return id.startsWith(execPrefix);
}

/** Cached start time of the command. Older processes cannot belong to this run. */
export function startTicksOf(run: Run): number | undefined {
  run.startTicks ??= readProcess(run.pid)?.startTicks;
  return run.startTicks;
}

function takeProcess(run: Run, { process, exit }: PastRun): void {
  if (process !== undefined) {
    run.isIntroduced = true;
    run.pid = process.pid;
    run.session = process.session;
    run.startTicks = process.startTicks;
    run.startedAt = process.at;
  }
  if (exit !== undefined) {
    run.pid = exit.pid;
    run.startedAt = exit.startedAt;
    run.end = exit.end;
  }
}

/** The response to an inquiry. */
export function factsOf({ pid, startedAt, end, voided }: Run): RunFacts {
  if (voided !== undefined) return { kind: "voided" };
  if (end === undefined) return { kind: "running", pid, startedAt };
  if (end.cause === "lost") return { kind: "vanished", pid, startedAt };
  return { kind: "ended", pid, startedAt, end };
}

/** The outcome. Call this only when all of the run's processes are gone. */
export function endOf(run: Run, at: number, loss: Loss | undefined): RunEnd {
  const jobs = abandonedJobs(run);
  const how = causeOf(run, loss, jobs);
  const breaches = breachesOf(run, how.cause, jobs);
  const breach = breaches[0] && { breach: breaches[0].cause };
  const reasons = [...breaches.map(({ text }) => text), ...reasonsOf(run, how.cause, loss, jobs)];
  const reason = reasons.length === 0 ? {} : { reason: reasons.join(" ") };
  // An inherited run that was never sampled has no figures, and a client's are not the work's.
  const isMeasured = !run.control && (run.isChild || run.meter.sampledAtMs !== undefined);
  const usage = isMeasured && { usage: usageOf(run.meter) };
  const unwritten = loss && { unwrittenBytes: loss.bytes };
  const killed = run.stop?.isKilled === true && { isKilled: true as const };
  return { ...how, at, ...reason, ...breach, ...killed, ...unwritten, ...usage };
}

function causeOf(
  run: Run,
  loss: Loss | undefined,
  jobs: Reason | undefined,
): Pick<RunEnd, "cause"> & ChildExit {
  const { stopCause, lateStopCause, isChild, exit, breach } = run;
  // A stop that cut off the output counts, even though the command had exited by itself.
  const stop = stopCause ?? (loss === undefined ? undefined : lateStopCause);
  // A breach is an error even if the command exited with 0. Every daemon reads a signal as one.
  if (stop === "breached" || (stop === undefined && breach !== undefined)) {
    return { cause: "exited", signal: "SIGKILL" };
  }
  if (stop === undefined && jobs !== undefined) return { cause: "exited" };
  return { cause: stop ?? (isChild ? "exited" : "lost"), ...exit };
}

/** A command that has failed keeps its own outcome. */
function abandonedJobs({ exit, killedLeftovers, control }: Run): Reason | undefined {
  if (exit?.exitCode !== 0 || killedLeftovers === undefined || control) return undefined;
  return killedJobs([...killedLeftovers.values()]);
}

function breachesOf(run: Run, cause: RunEnd["cause"], jobs: Reason | undefined): readonly Reason[] {
  const first = run.breach ?? (cause === "exited" ? jobs : undefined);
  const breaches = first === undefined ? [] : [first];
  if (run.wasForkRefused && (cause !== "exited" || run.exit?.exitCode !== 0)) {
    breaches.push(pidsLimitReached(run.confinement?.limits.pids));
  }
  return breaches;
}

function reasonsOf(
  run: Run,
  cause: RunEnd["cause"],
  loss: Loss | undefined,
  jobs: Reason | undefined,
): readonly string[] {
  const { beyondReach, killedLeftovers, oomKills, breach } = run;
  const reasons = stopReasons(run);
  if (cause === "lost") reasons.push("The keeper was killed, so the exit status is unknown.");
  if (cause === "lapsed")
    reasons.push("The attempt's lease expired because its node was cut off from the cluster.");
  if (oomKills !== undefined && breach === undefined) reasons.push(survivedKills(oomKills.count));
  if (killedLeftovers !== undefined && jobs === undefined)
    reasons.push(leftoverText([...killedLeftovers.values()]));
  if (loss !== undefined) {
    const amount = loss.bytes > 0 ? `${loss.bytes} bytes` : "some";
    reasons.push(`Could not write ${amount} of the output to the log (${loss.code}).`);
  }
  if (beyondReach.size > 0) {
    const pids = [...beyondReach].join(", ");
    reasons.push(`Could not kill processes that belong to another user: ${pids}.`);
  }
  if (run.teardownFailure !== undefined) reasons.push(run.teardownFailure);
  return reasons;
}

function stopReasons(run: Run): string[] {
  const { stop, dismissal, killGraceMs } = run;
  if (dismissal !== undefined) return [dismissal];
  const wouldMoreHelp = stop?.isKilled && !stop.isHurried && killGraceMs > 0 && !isExec(run);
  return wouldMoreHelp ? [graceRanOut(killGraceMs)] : [];
}

/** The journal lines needed to restore this run. */
export function linesOf(run: Run): JournalLine[] {
  const { id, attempt, pid, startedAt } = run;
  if (run.voided !== undefined) return [{ kind: "void", id, attempt, reason: run.voided }];
  if (run.end !== undefined) return [{ kind: "exit", id, attempt, pid, startedAt, end: run.end }];
  const lines = [startLine(run)];
  if (run.leaseUntilMs !== undefined) lines.push(leaseLine(run));
  if (run.startTicks !== undefined) lines.push(pidLine(run));
  return lines;
}

export function startLine(run: Run): JournalLine {
  const { id, attempt, nonce, timeoutMs, killGraceMs, directory, askedAt, control } = run;
  const place = directory === undefined ? {} : { directory };
  const terms = {
    timeoutMs,
    killGraceMs,
    ...place,
    ...run.confinement,
    ...(control && { control }),
  };
  return { kind: "start", id, attempt, nonce, ...terms, at: askedAt };
}

export function leaseLine({ id, attempt, leaseUntilMs = 0 }: Run): JournalLine {
  return { kind: "lease", id, attempt, untilMs: leaseUntilMs };
}

export function pidLine(run: Run): JournalLine {
  const { id, attempt, pid, session, startedAt } = run;
  const startTicks = run.startTicks ?? 0;
  return { kind: "pid", id, attempt, pid, session, startTicks, at: startedAt };
}
