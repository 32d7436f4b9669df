import { limits } from "../core/limits.ts";
import type { AdmissionFault } from "../core/membership/admission.ts";
import type { DisownedReason } from "../core/membership/state.ts";
import type { Control } from "../ports/control/control.ts";
import type { TemporaryLife } from "./allocations/temporary-life.ts";
import {
  declareClusterGauges,
  declareGpuGauges,
  declarePeerGauges,
  declareGauges,
} from "./api/gauges.ts";
import type { EngineOptions, EnginePorts, ServedAt } from "./base/ports.ts";
import { createClusterServices } from "./cluster-services.ts";
import { createControl } from "./control.ts";
import { offerOf } from "./drivers/offers.ts";
import { clearQueuedStatus, recordJob } from "./execution/record-job.ts";
import {
  addAllocationServices,
  createFeatureServices,
  type FeatureServices,
} from "./feature-services.ts";
import { handOverHours } from "./hours/handover.ts";
import { checkFormerIdentity } from "./membership/former-identity.ts";
import { checkJoin } from "./membership/join-check.ts";
import { createNodeServices, type NodeServices } from "./node-services.ts";
import { handOff } from "./recovery/handoff.ts";
import { loadSession } from "./recovery/load-session.ts";
import { isUnrecorded, onUnrecordedEnd, recoverUnrecorded } from "./recovery/recover-unrecorded.ts";
import { recover, type Recovered } from "./recovery/recover.ts";
import { createScrub } from "./recovery/scrub.ts";
import { createStoreGuard } from "./recovery/store-guard.ts";
import { type TaskServices, createTaskServices } from "./task-services.ts";
import { endRuns } from "./tasks/end-runs.ts";

/** Why a node stops itself: the cluster has rejected its identity, or it cannot join. */
export type EndReason = DisownedReason | AdmissionFault | "accounts-required";

/** One node's services and background loops, and the API that controls them. */
export interface Engine {
  readonly control: Control;
  /** Resolves when this node must stop. */
  readonly over: Promise<EndReason>;
  /** Loads the store and recovers every attempt that may still be running. */
  start(): Promise<Recovered>;
  /** Allows tasks to start. Call it once the REST server is listening. */
  open(served: ServedAt): void;
  runningTasks(): number;
  /** Set for a temporary node. */
  readonly temporary: TemporaryLife | undefined;
  /** Refuses new work, stops running tasks if `stopTasks` is set, and waits for pending writes. */
  stop(options: { readonly stopTasks: boolean }): Promise<void>;
}

export function createEngine(ports: EnginePorts, options: EngineOptions): Engine {
  const over = Promise.withResolvers<EndReason>();
  const services = createServices(ports, options, over.resolve);
  const { session, lifecycle, replica, workers, runs, picker, cluster } = services;

  void over.promise.then(() => (session.mustStop = true));

  const temporary = addAllocationServices(services);
  lifecycle.add(createScrub(services));

  function load(): Promise<Recovered> {
    lifecycle.reset();
    return recover(services);
  }
  // These get the ungated store: the guard and `loadSession` must write while the engine's own
  // writes are refused.
  const guard = createStoreGuard(services, ports.store, load);

  return {
    control: createControl(services, guard),
    over: over.promise,
    temporary,
    async start() {
      if (ports.gpus) await services.gpuWatch.refresh(limits.gpuStartWaitMs);
      guard.start();
      listenToDrivers(services);
      await loadSession(services, ports.store);
      await services.dataTrees.load();
      for (let slot = 0; slot < options.slots; slot += 1) {
        workers.add(options.tags, "node", ports.clock.now());
      }
      workers.growGpuSlots(services.gpuWatch.cards().length, ports.clock.now());
      declareGauges(services);
      declareClusterGauges(services);
      declarePeerGauges(services);
      declareGpuGauges(services);
      const recovered = await load();
      services.gpuWatch.adopted();
      lifecycle.start();
      checkFormerIdentity(services);
      await cluster.start();
      if (isFounder(services)) await services.keySpace.take();
      if (services.members.isAlone()) await services.isolationRecord.settle();
      await checkJoin(services, over.resolve);
      return recovered;
    },
    open(served) {
      session.served = served;
      services.announce();
      picker.pick();
    },
    runningTasks: runs.count,
    async stop({ stopTasks }) {
      session.phase = "stopping";
      services.gpuWatch.stop();
      // The guard stops first: a store that recovers now must not restart the engine.
      const stopped = [lifecycle.stop(), guard.stop()];
      await services.claimAhead.releaseAll();
      if (stopTasks) await endRuns(services);
      await handOff(services);
      await Promise.allSettled([...replica.liveTasks()].map((task) => task.committed));
      await handOverHours(services);
      await cluster.stop();
      for (const work of stopped) await work;
    },
  };
}

/** Builds the services in module order, and connects their callbacks into later modules. */
function createServices(
  ports: EnginePorts,
  options: EngineOptions,
  end: (reason: EndReason) => void,
): FeatureServices {
  const node = createNodeServices(ports, options, {
    disowned: end,
    shutOut: () => end("accounts-required"),
    dropExpiredKey: (next) => tasks.expiredKeys.dropPredecessor(next),
    mergeRecords: (records) => tasks.merger.merge(records),
  });
  const tasks: TaskServices = createTaskServices(node, {
    progressed: (id, progress) =>
      services.broadcast.progress({ kind: "progress", id, ...progress }),
    dropSpareData: (missingBytes) => services.dropSpareData(missingBytes),
  });
  node.replica.onPublished(({ record }) => void recoverUnrecorded(tasks, record.id));
  const cluster = createClusterServices(tasks, (order) => services.importHere(order));
  const services: FeatureServices = createFeatureServices(cluster);
  return services;
}

function listenToDrivers(services: TaskServices): void {
  const { ports, options, session, workers, runs, picker, completer } = services;
  function problemChanged(): void {
    workers.setKeeperProblem(ports.runner.status().problem);
    const offers = (ports.drivers ?? []).map((driver) => offerOf(driver, options.tags));
    workers.setOffers(offers, ports.clock.now());
    if (session.served === undefined) return;
    services.announce();
    picker.pick();
  }
  problemChanged();
  services.drivers.listen({
    started(id, attempt, pid, at) {
      clearQueuedStatus(services, id, attempt);
      services.claimAhead.dequeue(id, attempt);
      runs.started(id, attempt, pid, at);
    },
    jobChanged: (id, attempt, job) => recordJob(services, id, attempt, job),
    ended(id, attempt, end) {
      if (isUnrecorded(services, id, attempt)) onUnrecordedEnd(services, id, attempt);
      else completer.ended(id, attempt, end);
    },
    voided: completer.voided,
    problemChanged,
  });
}

/**
 * The node that starts a cluster is the first voter of its key space. If its record of the key
 * space is damaged, it learns the current voters from the other nodes instead.
 */
function isFounder({ session, options, members, keySpace }: NodeServices): boolean {
  if (session.isSyncing || options.seeds.length > 0 || keySpace.isKnown()) return false;
  return !keySpace.isDamaged() || (members.isAlone() && !members.isAnyStopped());
}
