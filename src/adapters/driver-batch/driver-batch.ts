import type { BatchConfig } from "../../core/driver/batch.ts";
import { assert } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { attemptKey, type JournalStarting } from "../../core/store/journal.ts";
import type { Clock } from "../../ports/clock.ts";
import type {
  Driver,
  DriverListener,
  DriverRequest,
  JournaledAttempt,
} from "../../ports/driver.ts";
import type { Log } from "../../ports/log.ts";
import { advance, type AdvanceDeps } from "./advance.ts";
import { type Attempt, checkLease, nameOf, newAttempt, orderStop } from "./attempt.ts";
import { createController } from "./controller.ts";
import { shouldCancel } from "./decide.ts";
import type { Dialect } from "./dialect.ts";
import { jobRequest, scriptTimeoutMs } from "./job-request.ts";
import { report } from "./report.ts";
import type { RunCommand } from "./run-command.ts";
import { commandScript, jobScript, scriptProblem } from "./script.ts";
import type { StateFiles } from "./state-files.ts";

export interface BatchDriver extends Driver {
  /** Stops all polling. Jobs continue. */
  close(): void;
}

interface BatchDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly run: RunCommand;
  readonly files: StateFiles;
}

interface BatchOptions {
  readonly dialect: Dialect;
  readonly config: BatchConfig;
  /** The Unix user who submits the jobs. */
  readonly user: string;
  /** The state directories' parent was missing, so a missing directory proves nothing. */
  readonly isStateNew: boolean;
}

interface State extends BatchDeps, BatchOptions, AdvanceDeps {
  /** By job name. Includes concluded attempts whose jobs may be left. */
  readonly attempts: Map<string, Attempt>;
  /** By the engine's key. */
  readonly current: Map<string, Attempt>;
  readonly turns: Map<Attempt, Turn>;
  listener?: DriverListener;
  isClosed: boolean;
}

/** An attempt either waits for its timer or is being advanced. */
type Turn = { readonly cancel: () => void } | { isDue: boolean };

/** Files are read this often, or less often if that would exceed `looksPerSecondMax`. */
const lookIntervalMsMin = 250;
const looksPerSecondMax = 200;
/** As long as the engine's leases, which it renews every few seconds. */
const renewalWaitMs = 15_000;

/** Runs attempts as the jobs of a batch system. @see docs/batch-systems.md */
export function createBatchDriver(deps: BatchDeps, options: BatchOptions): BatchDriver {
  const { clock } = deps;
  const state = createState(deps, options);

  function change(id: TaskId, number: number, act: (attempt: Attempt, now: number) => void): void {
    const attempt = state.current.get(attemptKey(id, number));
    if (attempt === undefined) return;
    act(attempt, clock.monotonic());
    state.wake(attempt);
  }

  return {
    name: options.dialect.name,
    traits: { isLocal: false, usesDirectory: true, isDurable: true, takesSecrets: true },
    attemptsMax: options.config.jobsMax,
    fingerprint() {
      const cause = state.controller.problem();
      return cause === undefined
        ? {}
        : { problem: `${options.dialect.title} does not answer: ${cause}` };
    },
    listen: (listener) => void (state.listener = listener),
    launch(request, journal) {
      const attempt = track(state, request, journal);
      if (state.turns.has(attempt)) return;
      if (request.leaseMs !== undefined) attempt.leaseUntil = clock.monotonic() + request.leaseMs;
      attempt.open = () => prepare(state, attempt, request);
      state.wake(attempt);
    },
    recover: async (journaled) => recover(state, journaled),
    recovered: () => void adoptOrphans(state),
    stop: (id, number, graceMs) =>
      change(id, number, (attempt, at) => orderStop(attempt, { cause: "stopped", graceMs, at })),
    extend: (id, number, leaseMs) =>
      change(id, number, (attempt, at) => {
        checkLease(attempt, at);
        if (leaseMs === 0) orderStop(attempt, { cause: "lapsed", graceMs: 0, at });
        else attempt.leaseUntil = Math.max(attempt.leaseUntil ?? 0, at + leaseMs);
      }),
    acknowledge: (id, number) => change(id, number, (attempt) => (attempt.isAcknowledged = true)),
    close() {
      state.isClosed = true;
      state.controller.close();
      for (const turn of state.turns.values()) if ("cancel" in turn) turn.cancel();
    },
  };
}

function createState(deps: BatchDeps, options: BatchOptions): State {
  const attempts = new Map<string, Attempt>();
  const { pollIntervalMs } = options.config;
  const controller = createController({
    ...deps,
    ...options,
    pollIntervalMs,
    hasJobs: () => attempts.size > 0,
    problemChanged: () => state.listener?.problemChanged?.(),
    shouldCancel(job) {
      const attempt = attempts.get(job.name);
      return attempt !== undefined && shouldCancel(attempt, job, deps.clock.monotonic());
    },
  });
  const state: State = {
    ...deps,
    ...options,
    pollIntervalMs,
    controller,
    attempts,
    current: new Map(),
    turns: new Map(),
    noexecQueues: new Set(),
    isClosed: false,
    wake: (attempt) => schedule(state, attempt, 0),
  };
  return state;
}

function track(
  state: State,
  { id, attempt: number }: Pick<Attempt, "id" | "attempt">,
  journal: JournalStarting,
): Attempt {
  const name = nameOf(state.files.pathOf(""), id, number, journal);
  const fresh = newAttempt(state.dialect, name, journal.startedAt, state.clock.monotonic());
  assert(fresh !== undefined, `${id} is not a task id`);
  const attempt = state.attempts.get(fresh.jobName) ?? fresh;
  state.attempts.set(attempt.jobName, attempt);
  state.current.set(attemptKey(id, number), attempt);
  state.controller.wake();
  return attempt;
}

async function prepare(state: State, attempt: Attempt, request: DriverRequest): Promise<void> {
  const { dialect, config, files, clock } = state;
  const { name, jobName } = attempt;
  const stateDirectory = files.pathOf(name);
  const job =
    scriptProblem(request) ??
    jobRequest(dialect, config, request, { name: jobName, stateDirectory });
  const refuse = (why: string): void => {
    const reason = `Cannot submit the task to ${dialect.title}: ${why}.`;
    attempt.verdict = { kind: "ended", end: { cause: "unstartable", at: clock.now(), reason } };
  };
  if (typeof job === "string") return refuse(job);
  const isLeased = request.leaseMs !== undefined;
  const secrets = (request.masked ?? []).flatMap((each) => request.environment[each] || []);
  const toMask = [...secrets, ...(request.hidden ?? [])];
  const plan = { job, directory: request.directory, isLeased, jobIds: [], secrets: toMask };
  const isConfidential = secrets.length > 0 || request.input?.sealed !== undefined;
  if (isConfidential && !(await files.isPrivate()))
    return refuse(
      `the file system of ${files.pathOf("")} lets other users read its secrets and variables`,
    );
  const timeoutMs = scriptTimeoutMs(dialect, request, job);
  const script = jobScript(dialect, { ...request, timeoutMs }, stateDirectory, plan);
  const command = commandScript(dialect, request);
  // If this fails, the next try finds no plan in the directory and voids the attempt.
  if (await files.create(name, { script, command, plan })) attempt.plan = plan;
  else await reopen(state, attempt);
}

/** Continues from the files of an earlier daemon. */
async function reopen({ files, clock }: State, attempt: Attempt): Promise<void> {
  const plan = await files.readPlan(attempt.name);
  attempt.plan = plan;
  attempt.jobIds = plan?.jobIds ?? [];
  attempt.submission = "unsure";
  if (plan?.isLeased) attempt.renewalDueAt = clock.monotonic() + renewalWaitMs;
  if (plan === undefined) attempt.refusal = { kind: "voided", reason: "It was never submitted." };
}

/** Always `pending`, because even the files may be on another machine. */
function recover(state: State, journaled: JournaledAttempt) {
  const attempt = track(state, journaled, journaled.journal);
  // After a store failure, the engine has forgotten what it was told.
  attempt.told = {};
  attempt.isAcknowledged = false;
  if (!state.turns.has(attempt)) {
    attempt.open = async () => {
      attempt.mayHaveRun = state.isStateNew || (await journaled.recordedStart()) !== undefined;
      await reopen(state, attempt);
    };
  }
  state.wake(attempt);
  return { kind: "pending" } as const;
}

/** Directories without a journal entry belong to concluded attempts whose jobs may be left. */
async function adoptOrphans(state: State): Promise<void> {
  const { files, dialect, clock, log, attempts } = state;
  const names = await files.names().catch((error: unknown) => {
    log.warn("could not look for the jobs of ended tasks", { error });
    return [];
  });
  for (const name of names) {
    const attempt = newAttempt(dialect, name, 0, clock.monotonic());
    if (attempt === undefined || attempts.has(attempt.jobName)) continue;
    attempt.isAcknowledged = true;
    attempt.submission = "unsure";
    attempt.refusal = { kind: "voided", reason: "Its task has ended." };
    attempts.set(attempt.jobName, attempt);
    state.controller.wake();
    state.wake(attempt);
  }
}

function schedule(state: State, attempt: Attempt, delayMs: number): void {
  const turn = state.turns.get(attempt);
  if (state.isClosed || state.attempts.get(attempt.jobName) !== attempt) return;
  if (turn !== undefined && "isDue" in turn) return void (turn.isDue = true);
  turn?.cancel();
  const cancel = state.clock.after(delayMs, () => void takeTurn(state, attempt));
  state.turns.set(attempt, { cancel });
}

async function takeTurn(state: State, attempt: Attempt): Promise<void> {
  const { log, turns, attempts, current, listener } = state;
  const turn = { isDue: false };
  turns.set(attempt, turn);
  let isRemoved = false;
  try {
    isRemoved = await advance(state, attempt);
    attempt.fault = undefined;
  } catch (error) {
    if (!attempt.fault) log.warn("could not use a job's files", { task: attempt.id, error });
    attempt.fault = error instanceof Error ? error.message : String(error);
  }
  if (state.isClosed) return;
  if (listener !== undefined) report(state, attempt, listener);
  turns.delete(attempt);
  if (!isRemoved) return schedule(state, attempt, turn.isDue ? 0 : lookDelayMs(state, attempt));
  attempts.delete(attempt.jobName);
  const key = attemptKey(attempt.id, attempt.attempt);
  if (current.get(key) === attempt) current.delete(key);
}

/** A script that waits for its first lease, or is being stopped, is always watched closely. */
function lookDelayMs({ attempts }: State, { seen, verdict, stop }: Attempt): number {
  const isUrgent = !verdict && seen?.lock === "job" && (stop !== undefined || !seen.started);
  return Math.max(lookIntervalMsMin, isUrgent ? 0 : (attempts.size / looksPerSecondMax) * 1_000);
}
