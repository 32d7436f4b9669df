import { hexOf } from "../core/ids.ts";
import type { AdmissionFault } from "../core/membership/admission.ts";
import type { DisownedReason } from "../core/membership/state.ts";
import { isClaimedBy } from "../core/register/value.ts";
import type { Control } from "../ports/control.ts";
import { createControl } from "./api/control.ts";
import { createExternalControl } from "./api/external-workers.ts";
import { createNodeApi } from "./api/nodes.ts";
import { createWorkerControl } from "./api/workers.ts";
import type { EngineOptions, EnginePorts, ServedAt } from "./base/ports.ts";
import { hasKeySpace, isKeySpaceDamaged, takeKeySpace } from "./consensus/key-space.ts";
import type { EngineContext } from "./context.ts";
import { createContext } from "./create-context.ts";
import { createExternalPoll } from "./dispatch/external-poll.ts";
import { createLocalWorkers, type LocalWorkers } from "./dispatch/local-workers.ts";
import { createLogLimits } from "./execution/log-limits.ts";
import { createLoops, type Loops } from "./loops.ts";
import { checkJoin } from "./membership/join-check.ts";
import { createCluster, type Cluster } from "./peer-api/cluster.ts";
import { declarePeerGauges } from "./peer-api/peer-gauges.ts";
import { createListing } from "./query/listing.ts";
import { createTaskPresenter } from "./query/task-view.ts";
import { handOff } from "./recovery/handoff.ts";
import { isUnrecorded, recoverUnrecorded } from "./recovery/recover-unrecorded.ts";
import { recover, type Recovered } from "./recovery/recover.ts";
import { createStoreGuard } from "./recovery/store-guard.ts";
import type { LiveTask } from "./replica/replica.ts";
import { createCleaner } from "./retention/cleaner.ts";
import { createCreator } from "./submission/create.ts";
import { createSubmitter } from "./submission/submit.ts";
import { createEditor } from "./tasks/edit.ts";

/** Why a node ends by itself: its identity can't go on, or it can't join. */
export type EndReason = DisownedReason | AdmissionFault;

/** The loops of one node, and the one door to them. */
export interface Engine {
  readonly control: Control;
  /** Resolves if this node must not go on, and has to stop. */
  readonly over: Promise<EndReason>;
  /** Reads the store and finds out what became of each attempt that may be running. */
  start(): Promise<Recovered>;
  /** REST listens: from now on tasks are started. */
  open(served: ServedAt): void;
  runningTasks(): number;
  /** Takes nothing new, ends running tasks if asked to, and waits for what is being stored. */
  stop(options: { readonly stopTasks: boolean }): Promise<void>;
}

export function createEngine(ports: EnginePorts, options: EngineOptions): Engine {
  const over = Promise.withResolvers<EndReason>();
  const { context, membership, self } = createContext(ports, options, over.resolve);
  const loops = createLoops(context, (id, progress) => {
    context.feed.progressed(id, progress);
    cluster.progressed(id, progress);
  });
  const { session, replica, workers } = context;
  replica.onPublished(({ record }) => void recoverUnrecorded({ context, ...loops }, record.id));
  const ownWorkers = createLocalWorkers(context, loops.picker, () => cluster.describe());
  const cluster: Cluster = createCluster({
    context,
    loop: membership,
    self,
    picker: loops.picker,
    runs: loops.runs,
    workers: ownWorkers,
  });
  const cleaner = createCleaner(context, loops.runs);
  const logLimits = createLogLimits(context, loops.runs);
  const load = (): Promise<Recovered> => readAll(context, loops);
  const guard = createStoreGuard(context, ports.store, load, () => cluster.describe());

  return {
    control: controlOf(context, loops, cluster, ownWorkers),
    over: over.promise,
    async start() {
      guard.start();
      const { runs, completer } = loops;
      context.ports.runner.listen({
        started: runs.started,
        ended(id, attempt, end) {
          if (!isUnrecorded({ context, runs, completer }, id, attempt))
            completer.ended(id, attempt, end);
        },
        voided: completer.voided,
      });
      await readSession(ports, context);
      for (let slot = 0; slot < options.slots; slot += 1) {
        workers.add(options.tags, "node", ports.clock.now());
      }
      declareGauges(context, loops);
      declarePeerGauges(context, cluster);
      const recovered = await load();
      cleaner.start();
      logLimits.start();
      await cluster.start();
      if (isFounder(context)) await takeKeySpace(context);
      await checkJoin(context, over.resolve);
      return recovered;
    },
    open(served) {
      session.served = served;
      cluster.describe();
      loops.picker.pick();
    },
    runningTasks: () => loops.runs.count(),
    async stop({ stopTasks }) {
      session.phase = "stopping";
      cleaner.stop();
      const trimmed = logLimits.stop();
      // From now on: a store that comes back meanwhile must not bring the engine back to life.
      const unguarded = guard.stop();
      if (stopTasks) await endRuns(context, loops);
      await handOff(context, loops.runs);
      await Promise.allSettled([...replica.liveTasks()].map((task) => task.committed));
      await cluster.stop();
      await Promise.all([unguarded, trimmed]);
    },
  };
}

/**
 * Whoever founds a cluster is the first to decide about its keys. One whose word on that is damaged
 * hears from others who does now.
 */
function isFounder(context: EngineContext): boolean {
  const { session, options, members } = context;
  if (session.isSyncing || options.seeds.length > 0 || hasKeySpace(context)) return false;
  return !isKeySpaceDamaged(context) || members.isAlone();
}

/** Forgets what is known, and reads it from disk. */
function readAll(context: EngineContext, loops: Loops): Promise<Recovered> {
  const { replica, votes, leases, decisions, gone, trie, tokens, pendingSubmissions, keyLocks } =
    context;
  context.unrecorded.clear();
  for (const part of [replica, loops.picker, loops.runs]) part.clear();
  for (const part of [votes, leases, decisions]) part.clear();
  for (const part of [gone, trie, tokens, pendingSubmissions, keyLocks]) part.clear();
  context.workers.reset();
  return recover({ context, ...loops });
}

function controlOf(
  context: EngineContext,
  loops: Loops,
  cluster: Cluster,
  ownWorkers: LocalWorkers,
): Control {
  const { picker, runs, taskActions } = loops;
  const presenter = createTaskPresenter(context, runs);
  const workerControl = createWorkerControl(context, ownWorkers);
  const externalPoll = createExternalPoll(context, ownWorkers, picker);
  return createControl({
    context,
    runs,
    picker,
    presenter,
    taskActions,
    editor: createEditor(context, picker),
    submitter: createSubmitter(context, createCreator(context, picker, runs)),
    listing: createListing({
      replica: context.replica,
      store: context.ports.store,
      stateOf: presenter.stateOf,
      nameOf: context.members.nameOf,
    }),
    workerControl,
    externalControl: createExternalControl(context, externalPoll, presenter, workerControl.worker),
    nodeApi: createNodeApi(context, cluster),
    heldUpTo: cluster.heldUpTo,
  });
}

/** How long past their grace tasks are waited for: a keeper that hangs must not hang the node. */
const afterGraceMs = 5_000;

/** Those that are being claimed just now included: they would start a moment later. */
async function endRuns(context: EngineContext, { runs, taskActions }: Loops): Promise<void> {
  const { clock, log } = context.ports;
  const claimed = [...context.replica.liveTasks()].filter((task) => isClaimedHere(context, task));
  const graceMs = Math.max(0, ...runs.all().map(({ journal }) => journal.killGraceMs));
  const timeIsUp = Promise.withResolvers<void>();
  const cancel = clock.after(graceMs + afterGraceMs, timeIsUp.resolve);
  await Promise.race([
    Promise.allSettled(claimed.map(({ id }) => taskActions.cancel(id))),
    timeIsUp.promise,
  ]);
  cancel();
  const tasks = runs.all().map(({ id }) => id);
  if (tasks.length > 0) log.warn("tasks did not end in time; the next start ends them", { tasks });
}

function isClaimedHere({ options }: EngineContext, { working }: LiveTask): boolean {
  return isClaimedBy(working.decided.value, options.nodeId);
}

/** What must be on disk before anything else: the boot number never repeats. */
async function readSession(
  { store, random }: EnginePorts,
  { session, workers, options }: EngineContext,
): Promise<void> {
  session.boot = Number((await store.get("meta", "boot")) ?? 0) + 1;
  const keys = ["tokenKey", "workerNumber", "cordoned", "synced", "keysSealed"];
  const [kept, workerNumber, cordoned, synced, sealed] = await store.getMany("meta", keys);
  session.keysSealed = Number(sealed ?? -1);
  workers.numberFrom(Number(workerNumber ?? 0));
  session.tokenKey = typeof kept === "string" ? kept : hexOf(random.bytes(32));
  session.isCordoned = cordoned === 1;
  // Who joins for the first time has everything to learn.
  session.isSyncing = synced !== 1 && options.seeds.length > 0;
  await store.write([
    { kind: "put", table: "meta", key: "boot", value: session.boot },
    { kind: "put", table: "meta", key: "tokenKey", value: session.tokenKey },
  ]);
}

function declareGauges({ ports, replica, votes, workers }: EngineContext, { runs }: Loops): void {
  const { metrics, host } = ports;
  metrics.gauge("tasks_open", () => replica.rows.bucket("open").length);
  metrics.gauge("tasks_running", () => runs.count());
  metrics.gauge("tasks_known", () => replica.rows.size());
  metrics.gauge("tasks_voted_on", () => votes.count());
  metrics.gauge("slots_total", () => workers.total());
  metrics.gauge("slots_free", () => workers.free());
  metrics.gauge("loop_delay_seconds", () => host().loopDelayMs.p99 / 1_000);
}
