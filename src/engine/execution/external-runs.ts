import { externalDriverName } from "../../core/driver/names.ts";
import { assert } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { attemptKey, type JournalStarting, type RunFacts } from "../../core/store/journal.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Driver } from "../../ports/driver.ts";
import type { RunnerListener } from "../../ports/runner.ts";
import { createExternalRun, noPid, type ExternalRun, type OfferedAttempt } from "./external-run.ts";

/** Callbacks for the service that manages external workers. */
export interface WorkerListener {
  /** An attempt is ready for the worker that it names. */
  offered(run: ExternalRun): void;
  /** The worker sent a heartbeat. */
  heartbeat(workerId: string): void;
}

/**
 * The driver for external workers. A launch only reserves the attempt for its worker, which then
 * confirms the start.
 */
export interface ExternalRuns extends Driver {
  listenToWorkers(workerListener: WorkerListener): void;
  has(id: TaskId, attempt: number): boolean;
  /** Returns the attempt, unless it has ended. */
  find(id: TaskId, attempt: number): ExternalRun | undefined;
  /** The worker's current attempt. */
  ofWorker(workerId: string): ExternalRun | undefined;
  /** Records a heartbeat for the attempt and its worker. */
  heartbeat(run: ExternalRun): void;
}

interface State {
  readonly clock: Clock;
  readonly runs: Map<string, ExternalRun>;
  readonly forwarder: RunnerListener;
}

export function createExternalRuns(clock: Clock): ExternalRuns {
  const runs = new Map<string, ExternalRun>();
  let listener: RunnerListener | undefined;
  let workerListener: WorkerListener | undefined;
  const forwarder: RunnerListener = {
    started: (...args) => listener?.started(...args),
    ended: (...args) => listener?.ended(...args),
    voided(id, attempt, reason) {
      runs.delete(attemptKey(id, attempt));
      listener?.voided(id, attempt, reason);
    },
  };
  const state: State = { clock, runs, forwarder };
  const get = (id: TaskId, attempt: number): ExternalRun | undefined =>
    runs.get(attemptKey(id, attempt));
  return {
    name: externalDriverName,
    // A worker gets its variables through the API, which never returns a secret.
    traits: { isLocal: false, usesDirectory: false, isDurable: false, takesSecrets: false },
    listen(next) {
      listener = next;
    },
    listenToWorkers(next) {
      workerListener = next;
    },
    launch(request, { worker, external: terms, timeoutMs, killGraceMs }) {
      const { id, attempt, leaseMs } = request;
      assert(terms !== undefined, `attempt ${attempt} of ${id} has no external worker`);
      const run = register(state, { id, attempt, worker, terms, timeoutMs, killGraceMs, request });
      workerListener?.offered(run);
      if (leaseMs !== undefined) run.extend(leaseMs);
    },
    recover: async ({ id, attempt, journal, recordedStart }) =>
      inquire(state, id, attempt, journal, await recordedStart()),
    has: (id, attempt) => get(id, attempt) !== undefined,
    find: (id, attempt) => unlessEnded(get(id, attempt)),
    ofWorker: (workerId) =>
      [...runs.values()].find((run) => run.worker === workerId && unlessEnded(run) !== undefined),
    heartbeat(run) {
      workerListener?.heartbeat(run.worker);
      run.heartbeat();
    },
    stop: (id, attempt, graceMs) => get(id, attempt)?.stop("stopped", graceMs),
    extend: (id, attempt, leaseMs) => get(id, attempt)?.extend(leaseMs),
    acknowledge: (id, attempt) => void runs.delete(attemptKey(id, attempt)),
  };
}

function unlessEnded(run: ExternalRun | undefined): ExternalRun | undefined {
  return run?.status().kind === "over" ? undefined : run;
}

function register(
  { clock, runs, forwarder }: State,
  assignment: OfferedAttempt,
  startedAt?: number,
): ExternalRun {
  const run = createExternalRun(clock, forwarder, assignment, startedAt);
  runs.set(attemptKey(assignment.id, assignment.attempt), run);
  return run;
}

/** If the start is not on disk, the attempt never began and never will. */
function inquire(
  state: State,
  id: TaskId,
  attempt: number,
  { worker, external, timeoutMs, killGraceMs }: JournalStarting,
  startedAt: number | undefined,
): RunFacts {
  const key = attemptKey(id, attempt);
  const known = state.runs.get(key);
  if (startedAt === undefined || external === undefined) {
    known?.drop();
    state.runs.delete(key);
    return { kind: "voided" };
  }
  const seen = { pid: noPid, startedAt };
  const assignment = { id, attempt, worker, terms: external, timeoutMs, killGraceMs };
  const status = (known ?? register(state, assignment, startedAt)).status();
  return status.kind === "over"
    ? { kind: "ended", ...seen, end: status.end }
    : { kind: "running", ...seen };
}
