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

/** Where external workers ask for tasks. One takes part in picks only while it asks. */
export interface ExternalPoll {
  add(tags: readonly string[], count: number, leaseMs: number): Promise<readonly WorkerView[]>;
  /**
   * What the worker is to run; undefined where nothing came before `signal` aborted, or where it
   * has asked again meanwhile. @throws WORKER_UNKNOWN, ID_AMBIGUOUS, TRANSITION_ILLEGAL
   */
  claim(idOrPrefix: string, signal: AbortSignal): Promise<ExternalRun | undefined>;
}

/** A claim that is being decided when the time is up may take so much longer. */
const lastWordMs = 5_000;

interface State {
  readonly deps: ExternalPollDeps;

  /** Of workers that are there and don't ask now: when they count as gone. */
  readonly timers: Map<string, Timer>;
  /** Those that ask, with who waits for the answer. */
  readonly asking: Map<string, (run: ExternalRun | undefined) => void>;
}

export function createExternalPoll(deps: ExternalPollDeps): ExternalPoll {
  const state: State = { deps, timers: new Map(), asking: new Map() };
  deps.external.listenToWorkers({
    offered: (run) => state.asking.get(run.worker)?.(run),
    heard: (workerId) => heard(state, workerId),
  });
  return {
    async add(tags, count, leaseMs) {
      const workers = await deps.localWorkers.add(tags, count, "external", {
        silenceMsMax: leaseMs,
      });
      for (const { id } of workers) heard(state, id);
      return workers;
    },
    claim: (idOrPrefix, signal) => claim(state, idOrPrefix, signal),
  };
}

function heard({ deps, timers, asking }: State, workerId: string): void {
  const worker = deps.workers.byId(workerId);
  if (worker?.external === undefined || asking.has(workerId)) return;
  const timer = timers.get(workerId) ?? createTimer(deps.ports.clock);
  timers.set(workerId, timer);
  timer.set(worker.external.silenceMsMax, () => {
    timers.delete(workerId);
    if (deps.workers.byId(workerId) === undefined) return;
    deps.ports.log.info("an external worker is gone", { worker: workerId });
    void deps.localWorkers.stop(workerId);
  });
}

async function claim(
  state: State,
  idOrPrefix: string,
  signal: AbortSignal,
): Promise<ExternalRun | undefined> {
  const { deps, asking, timers } = state;
  const worker = deps.workers.find(idOrPrefix);
  if (worker.external === undefined) throw notExternal(worker);
  const last = deps.external.ofWorker(worker.id);
  if (last !== undefined && last.stand().kind !== "offered") throw busy(worker, last);
  const { promise, resolve } = Promise.withResolvers<ExternalRun | undefined>();
  asking.get(worker.id)?.(undefined);
  asking.set(worker.id, resolve);
  timers.get(worker.id)?.clear();
  if (last === undefined) {
    setAsking(deps, worker, true);
    deps.picker.pick();
  } else {
    last.heard();
    resolve(last);
  }
  const cancel = afterAbort(deps, signal, worker, () => resolve(undefined));
  const run = await promise;
  cancel();
  if (asking.get(worker.id) === resolve) {
    asking.delete(worker.id);
    setAsking(deps, worker, false);
    heard(state, worker.id);
  }
  return run;
}

function setAsking({ workers }: ExternalPollDeps, worker: Worker, isAsking: boolean): void {
  worker.isAsking = isAsking;
  workers.refresh(worker);
}

/** Where a claim for the worker is on its way it is waited for a little longer. */
function afterAbort(
  { ports }: ExternalPollDeps,
  signal: AbortSignal,
  worker: Worker,
  act: () => void,
): () => void {
  const last = createTimer(ports.clock);
  const aborted = (): void => {
    if (worker.task === undefined) act();
    else last.set(lastWordMs, act);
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
    `the worker ${id} belongs to its node; add one of your own with POST /worker/ {"external": true}.`,
    { id },
  );
}

function busy({ id }: Worker, { id: task, attempt }: ExternalRun): BlanketError {
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `the worker ${id} runs ${task}; say PUT /task/${task}/finish first, or add another worker.`,
    { id, task, attempt },
  );
}
