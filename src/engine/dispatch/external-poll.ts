import { BlanketError } from "../../core/errors.ts";
import type { WorkerView } from "../../core/worker.ts";
import type { EnginePorts } from "../base/ports.ts";
import { createTimer, type Timer } from "../base/timer.ts";
import type { ExternalRun } from "../execution/external-run.ts";
import type { ExternalRuns } from "../execution/external-runs.ts";
import type { Worker, Workers } from "../execution/workers.ts";
import type { LocalWorkers } from "./local-workers.ts";
import type { Picker } from "./picker.ts";

interface ExternalPollDeps {
  readonly ports: EnginePorts;
  readonly workers: Workers;
  readonly external: ExternalRuns;
  readonly picker: Picker;
  readonly localWorkers: LocalWorkers;
}

/** Long polling for external workers. A worker is offered tasks only while it is polling. */
export interface ExternalPoll {
  add(tags: readonly string[], count: number, leaseMs: number): Promise<readonly WorkerView[]>;
  /**
   * Waits for an attempt for the worker to run. Returns undefined if `signal` aborts first, or if a
   * newer poll from the same worker replaces this one.
   * @throws WORKER_UNKNOWN, ID_AMBIGUOUS, TRANSITION_ILLEGAL
   */
  claim(idOrPrefix: string, signal: AbortSignal): Promise<ExternalRun | undefined>;
}

/** Extra time for a claim that is still being decided when the poll times out. */
const claimGraceMs = 5_000;

interface State {
  readonly deps: ExternalPollDeps;
  /** Heartbeat timeouts of the workers that are not polling now. */
  readonly timers: Map<string, Timer>;
  /** The resolvers of the open polls, by worker id. */
  readonly polls: Map<string, (run: ExternalRun | undefined) => void>;
}

export function createExternalPoll(deps: ExternalPollDeps): ExternalPoll {
  const state: State = { deps, timers: new Map(), polls: new Map() };
  deps.external.listenToWorkers({
    offered: (run) => state.polls.get(run.worker)?.(run),
    heartbeat: (workerId) => heartbeat(state, workerId),
  });
  return {
    async add(tags, count, leaseMs) {
      const workers = await deps.localWorkers.add(tags, count, "external", {
        silenceMsMax: leaseMs,
      });
      for (const { id } of workers) heartbeat(state, id);
      return workers;
    },
    claim: (idOrPrefix, signal) => claim(state, idOrPrefix, signal),
  };
}

function heartbeat({ deps, timers, polls }: State, workerId: string): void {
  const worker = deps.workers.byId(workerId);
  if (worker?.external === undefined || polls.has(workerId)) return;
  const timer = timers.get(workerId) ?? createTimer(deps.ports.clock);
  timers.set(workerId, timer);
  timer.set(worker.external.silenceMsMax, () => {
    timers.delete(workerId);
    if (deps.workers.byId(workerId) === undefined) return;
    deps.ports.log.info("an external worker timed out", { worker: workerId });
    void deps.localWorkers.stop(workerId);
  });
}

async function claim(
  state: State,
  idOrPrefix: string,
  signal: AbortSignal,
): Promise<ExternalRun | undefined> {
  const { deps, polls, timers } = state;
  const worker = deps.workers.find(idOrPrefix);
  if (worker.external === undefined) throw notExternal(worker);
  const last = deps.external.ofWorker(worker.id);
  if (last !== undefined && last.status().kind !== "offered") throw busy(worker, last);
  const { promise, resolve } = Promise.withResolvers<ExternalRun | undefined>();
  polls.get(worker.id)?.(undefined);
  polls.set(worker.id, resolve);
  timers.get(worker.id)?.clear();
  if (last === undefined) {
    setAsking(deps, worker, true);
    deps.picker.refill();
  } else {
    last.heartbeat();
    resolve(last);
  }
  const cancel = afterAbort(deps, signal, worker, () => resolve(undefined));
  const run = await promise;
  cancel();
  if (polls.get(worker.id) === resolve) {
    polls.delete(worker.id);
    setAsking(deps, worker, false);
    heartbeat(state, worker.id);
  }
  return run;
}

function setAsking({ workers }: ExternalPollDeps, worker: Worker, isPolling: boolean): void {
  worker.isPolling = isPolling;
  workers.refresh(worker);
}

/** Calls `act` when `signal` aborts, or a little later if a claim for the worker is in flight. */
function afterAbort(
  { ports }: ExternalPollDeps,
  signal: AbortSignal,
  worker: Worker,
  act: () => void,
): () => void {
  const last = createTimer(ports.clock);
  const aborted = (): void => {
    if (worker.task === undefined) act();
    else last.set(claimGraceMs, act);
  };
  if (signal.aborted) aborted();
  else signal.addEventListener("abort", aborted, { once: true });
  return () => {
    signal.removeEventListener("abort", aborted);
    last.clear();
  };
}

function notExternal({ id }: Worker): BlanketError {
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `worker ${id} is not an external worker; add one with POST /worker/ {"external": true}.`,
    { id },
  );
}

function busy({ id }: Worker, { id: task, attempt }: ExternalRun): BlanketError {
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `worker ${id} is running ${task}; call PUT /task/${task}/finish first, or add another worker.`,
    { id, task, attempt },
  );
}
