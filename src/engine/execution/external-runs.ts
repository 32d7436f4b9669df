import type { TaskId } from "../../core/ids.ts";
import type { JournalStarting, RunFacts } from "../../core/journal.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Runner, RunnerListener } from "../../ports/runner.ts";
import { createExternalRun, noPid, type ExternalRun, type GivenAttempt } from "./external-run.ts";

/** Who looks after the workers themselves. */
export interface WorkerListener {
  /** There is something for the worker that the attempt names. */
  offered(run: ExternalRun): void;
  /** The worker lives. */
  heard(workerId: string): void;
}

/**
 * What the keeper is for the node's own workers: it knows what became of each attempt that external
 * workers were given, and tells it to the same listener.
 */
export interface ExternalRuns extends Pick<Runner, "listen" | "stop" | "extend" | "acknowledge"> {
  listenToWorkers(workerListener: WorkerListener): void;
  /** Keeps the attempt for its worker, which has not begun it until it says so. */
  offer(given: GivenAttempt): void;
  /**
   * What became of an attempt from before. `startedAt` is that of its record: only an attempt whose
   * start is on disk was ever begun, and any other never will be.
   */
  inquire(
    id: TaskId,
    attempt: number,
    journal: JournalStarting,
    startedAt: number | undefined,
  ): RunFacts;
  has(id: TaskId, attempt: number): boolean;
  /** The attempt, unless it is over. */
  find(id: TaskId, attempt: number): ExternalRun | undefined;
  /** What a worker has now. */
  ofWorker(workerId: string): ExternalRun | undefined;
  /** The worker of the attempt has called. */
  heard(run: ExternalRun): void;
}

interface State {
  readonly clock: Clock;
  readonly runs: Map<string, ExternalRun>;
  readonly told: RunnerListener;
}

export function createExternalRuns(clock: Clock): ExternalRuns {
  const runs = new Map<string, ExternalRun>();
  let listener: RunnerListener | undefined;
  let workerListener: WorkerListener | undefined;
  const told: RunnerListener = {
    started: (...given) => listener?.started(...given),
    ended: (...given) => listener?.ended(...given),
    voided(id, attempt, reason) {
      runs.delete(keyOf(id, attempt));
      listener?.voided(id, attempt, reason);
    },
  };
  const state: State = { clock, runs, told };
  const get = (id: TaskId, attempt: number): ExternalRun | undefined =>
    runs.get(keyOf(id, attempt));
  return {
    listen(next) {
      listener = next;
    },
    listenToWorkers(next) {
      workerListener = next;
    },
    offer(given) {
      const run = enter(state, given);
      workerListener?.offered(run);
    },
    inquire: (id, attempt, journal, startedAt) => inquire(state, id, attempt, journal, startedAt),
    has: (id, attempt) => get(id, attempt) !== undefined,
    find: (id, attempt) => openOnly(get(id, attempt)),
    ofWorker: (workerId) =>
      [...runs.values()].find((run) => run.worker === workerId && openOnly(run) !== undefined),
    heard(run) {
      workerListener?.heard(run.worker);
      run.heard();
    },
    stop: (id, attempt, graceMs) => get(id, attempt)?.stop("stopped", graceMs),
    extend: (id, attempt, leaseMs) => get(id, attempt)?.extend(leaseMs),
    acknowledge: (id, attempt) => void runs.delete(keyOf(id, attempt)),
  };
}

function keyOf(id: TaskId, attempt: number): string {
  return `${id}/${attempt}`;
}

function openOnly(run: ExternalRun | undefined): ExternalRun | undefined {
  return run?.stand().kind === "over" ? undefined : run;
}

function enter({ clock, runs, told }: State, given: GivenAttempt, startedAt?: number): ExternalRun {
  const run = createExternalRun(clock, told, given, startedAt);
  runs.set(keyOf(given.id, given.attempt), run);
  return run;
}

function inquire(
  state: State,
  id: TaskId,
  attempt: number,
  { worker, external, timeoutMs, killGraceMs }: JournalStarting,
  startedAt: number | undefined,
): RunFacts {
  const key = keyOf(id, attempt);
  const known = state.runs.get(key);
  if (startedAt === undefined || external === undefined) {
    known?.drop();
    state.runs.delete(key);
    return { kind: "voided" };
  }
  const seen = { pid: noPid, startedAt };
  const given = { id, attempt, worker, terms: external, timeoutMs, killGraceMs };
  const stand = (known ?? enter(state, given, startedAt)).stand();
  return stand.kind === "over"
    ? { kind: "ended", ...seen, end: stand.end }
    : { kind: "running", ...seen };
}
