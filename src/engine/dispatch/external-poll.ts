import { BlanketError } from "../../core/errors.ts";
import type { WorkerView } from "../../core/worker.ts";
import { createTimer, type Timer } from "../base/timer.ts";
import type { EngineContext } from "../context.ts";
import type { ExternalRun } from "../execution/external-run.ts";
import type { Worker } from "../execution/workers.ts";
import type { LocalWorkers } from "./local-workers.ts";
import type { Picker } from "./picker.ts";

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
  readonly context: EngineContext;
  readonly own: LocalWorkers;
  readonly picker: Picker;
  /** Of workers that are there and don't ask now: when they count as gone. */
  readonly timers: Map<string, Timer>;
  /** Those that ask, with who waits for the answer. */
  readonly asking: Map<string, (run: ExternalRun | undefined) => void>;
}

export function createExternalPoll(
  context: EngineContext,
  own: LocalWorkers,
  picker: Picker,
): ExternalPoll {
  const state: State = { context, own, picker, timers: new Map(), asking: new Map() };
  context.external.listenToWorkers({
    offered: (run) => state.asking.get(run.worker)?.(run),
    heard: (workerId) => heard(state, workerId),
  });
  return {
    async add(tags, count, leaseMs) {
      const workers = await own.add(tags, count, "external", { silenceMsMax: leaseMs });
      for (const { id } of workers) heard(state, id);
      return workers;
    },
    claim: (idOrPrefix, signal) => claim(state, idOrPrefix, signal),
  };
}

function heard({ context, own, timers, asking }: State, workerId: string): void {
  const worker = context.workers.byId(workerId);
  if (worker?.external === undefined || asking.has(workerId)) return;
  const timer = timers.get(workerId) ?? createTimer(context.ports.clock);
  timers.set(workerId, timer);
  timer.set(worker.external.silenceMsMax, () => {
    timers.delete(workerId);
    if (context.workers.byId(workerId) === undefined) return;
    context.ports.log.info("an external worker is gone", { worker: workerId });
    void own.stop(workerId);
  });
}

async function claim(
  state: State,
  idOrPrefix: string,
  signal: AbortSignal,
): Promise<ExternalRun | undefined> {
  const { context, picker, asking, timers } = state;
  const worker = context.workers.find(idOrPrefix);
  if (worker.external === undefined) throw notExternal(worker);
  const last = context.external.ofWorker(worker.id);
  if (last !== undefined && last.stand().kind !== "offered") throw busy(worker, last);
  const { promise, resolve } = Promise.withResolvers<ExternalRun | undefined>();
  asking.get(worker.id)?.(undefined);
  asking.set(worker.id, resolve);
  timers.get(worker.id)?.clear();
  if (last === undefined) {
    setAsking(context, worker, true);
    picker.pick();
  } else {
    last.heard();
    resolve(last);
  }
  const cancel = afterAbort(context, signal, worker, () => resolve(undefined));
  const run = await promise;
  cancel();
  if (asking.get(worker.id) === resolve) {
    asking.delete(worker.id);
    setAsking(context, worker, false);
    heard(state, worker.id);
  }
  return run;
}

function setAsking({ workers }: EngineContext, worker: Worker, isAsking: boolean): void {
  worker.isAsking = isAsking;
  workers.refresh(worker);
}

/** Where a claim for the worker is on its way it is waited for a little longer. */
function afterAbort(
  { ports }: EngineContext,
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
