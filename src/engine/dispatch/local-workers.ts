import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { ExternalTerms } from "../../core/store/journal.ts";
import type { WorkerView, StoredWorker, WorkerState } from "../../core/worker.ts";
import type { StoreOperation } from "../../ports/store.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import { needsKeeper, type Slot, type Worker, type Workers } from "../execution/workers.ts";
import type { Announce } from "../membership/membership-loop.ts";
import type { ClaimAhead } from "./claim-ahead.ts";
import type { Picker } from "./picker.ts";

interface LocalWorkersDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly announce: Announce;
  readonly workers: Workers;
  readonly picker: Picker;
  readonly claimAhead: ClaimAhead;
}

/** Operations on this node's workers, for users and other nodes. */
export interface LocalWorkers {
  list(): readonly WorkerView[];
  /** @throws FIELD_INVALID, QUEUE_FULL, STORE_UNAVAILABLE */
  add(
    tags: readonly string[],
    count: number,
    kind: "added" | "attached" | "external",
    external?: ExternalTerms,
  ): Promise<readonly WorkerView[]>;
  /** Accepts an id or a unique prefix. @throws WORKER_UNKNOWN, ID_AMBIGUOUS, TRANSITION_ILLEGAL */
  stop(idOrPrefix: string): Promise<WorkerView>;
  pause(idOrPrefix: string): Promise<WorkerView>;
  resume(idOrPrefix: string): Promise<WorkerView>;
}

export function createLocalWorkers(deps: LocalWorkersDeps): LocalWorkers {
  const { options, workers, picker, announce } = deps;
  const { store, clock } = deps.ports;

  const show = (worker: Slot): WorkerView => toWorkerView(options, worker);

  /** Stores new workers and the id counter. Removes the workers again if the write fails. */
  async function storeNew(added: readonly Worker[]): Promise<void> {
    const value = workers.lastNumber();
    try {
      await store.write([
        { kind: "put", table: "meta", key: "workerNumber", value },
        ...storedOperations(added),
      ]);
    } catch (error) {
      for (const worker of added) workers.remove(worker);
      throw error;
    }
  }

  async function setPaused(idOrPrefix: string, paused: boolean): Promise<WorkerView> {
    assertReady(deps);
    const worker = workers.find(idOrPrefix);
    assertCanSetPaused(worker, paused);
    workers.pauses.set(worker, paused);
    if (paused) deps.claimAhead.withdraw();
    const operations =
      worker.kind === "node" ? [pausedSlotsWrite(workers)] : storedOperations([worker]);
    if (operations.length > 0) await store.write(operations);
    announce();
    picker.pick();
    return show(worker);
  }

  return {
    list: () => workers.list().map(show),
    async add(tags, count, kind, external) {
      assertReady(deps);
      assertCapacity(deps, count);
      const added = Array.from({ length: count }, () =>
        workers.add(tags, kind, clock.now(), external),
      );
      await storeNew(added);
      announce();
      picker.pick();
      return added.map(show);
    },
    async stop(idOrPrefix) {
      // Attached and external workers are not stored. They end with their connection or program,
      // even while the store is unavailable.
      const kind = workers.byId(idOrPrefix)?.kind;
      if (kind !== "attached" && kind !== "external") assertReady(deps);
      const worker = workers.find(idOrPrefix);
      worker.stopping = true;
      if (needsKeeper(worker.group)) deps.claimAhead.withdraw();
      workers.refresh(worker);
      const last = show(worker);
      if (worker.task === undefined) workers.remove(worker);
      if (worker.kind === "added") {
        await store.write([{ kind: "delete", table: "worker", key: worker.id }]);
      }
      announce();
      return last;
    },
    pause: (idOrPrefix) => setPaused(idOrPrefix, true),
    resume: (idOrPrefix) => setPaused(idOrPrefix, false),
  };
}

function toWorkerView({ name, daemonPid }: EngineOptions, worker: Slot): WorkerView {
  const state = workerState(worker);
  return {
    id: worker.id,
    node: name,
    tags: worker.tags,
    state,
    ...(state === "running" && worker.paused && { isPausing: true }),
    task: worker.task ?? null,
    pid: daemonPid,
    startedTs: Math.floor(worker.createdAt / 1_000),
    startedAt: rfc3339(worker.createdAt),
    kind: worker.kind,
  };
}

/** The worker's state as shown to users. */
function workerState(worker: Worker): WorkerState {
  if (worker.stopping) return "stopping";
  if (worker.task !== undefined) return "running";
  return worker.paused ? "paused" : "idle";
}

function assertCapacity({ options, workers }: LocalWorkersDeps, count: number): void {
  if (workers.total() + count <= limits.slotsMax) return;
  throw new BlanketError(
    "QUEUE_FULL",
    `${options.name} has ${workers.total()} workers (limit ${limits.slotsMax}); add fewer.`,
    { workersMax: limits.slotsMax },
  );
}

function pausedSlotsWrite(workers: Workers): StoreOperation {
  return {
    kind: "put",
    table: "meta",
    key: "pausedSlots",
    value: workers.pauses.slots().join("\n"),
  };
}

/** Only user-added workers are stored. The node's own slots are recreated on every start. */
function storedOperations(workers: readonly Worker[]): readonly StoreOperation[] {
  const added = workers.filter(({ kind }) => kind === "added");
  return added.map(({ id, tags, paused, createdAt }) => {
    const value: StoredWorker = { id, tags, paused, createdAt };
    return { kind: "put", table: "worker", key: id, value };
  });
}

/**
 * A second pause changes nothing. A stopping worker can be resumed, unless it is attached or
 * external: its client may be gone, and then nothing would ever stop it.
 * @throws TRANSITION_ILLEGAL
 */
function assertCanSetPaused(worker: Worker, paused: boolean): void {
  const isOurs = worker.kind === "node" || worker.kind === "added";
  const isAllowed = worker.stopping ? isOurs && !paused : paused || worker.paused;
  if (isAllowed) return;
  const state = workerState(worker);
  throw new BlanketError(
    "TRANSITION_ILLEGAL",
    `worker ${worker.id} is ${state} and cannot be ${paused ? "paused" : "resumed"}.`,
    { id: worker.id, state },
  );
}
