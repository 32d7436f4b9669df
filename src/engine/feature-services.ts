import { createLinkWatch } from "./access/link-watch.ts";
import { createAllocator } from "./allocations/allocator.ts";
import { createReaper } from "./allocations/reaper.ts";
import { createTemporaryLife, type TemporaryLife } from "./allocations/temporary-life.ts";
import type { ClusterServices } from "./cluster-services.ts";
import { createDemand } from "./data-sets/demand.ts";
import { createImports } from "./data-sets/import.ts";
import { createKeeping } from "./data-sets/keeping.ts";
import { spareCopies } from "./data-sets/spare-copies.ts";
import { createDataGate } from "./data-sets/start-hook.ts";
import { createUpkeep } from "./data-sets/upkeep.ts";
import { createFileReader } from "./files/submitted-files.ts";
import { createGroupAdvancer } from "./groups/advancer.ts";
import { createCascade } from "./groups/cascade.ts";
import { createGroupDriver } from "./groups/driver.ts";
import { createGangBarrier, createGangCleanupHook } from "./groups/gang-barrier.ts";
import { createGangWatch } from "./groups/gang-watch.ts";
import { createGlobOrderHook } from "./groups/glob-order.ts";
import { createNoteFilesHook } from "./groups/note-files.ts";
import { createSourceReader } from "./groups/packs/source.ts";
import { createPackHook } from "./groups/packs/start-hook.ts";
import { createSpanSaver } from "./hours/saved-spans.ts";
import { createIncludeFetcher } from "./named/fetch-includes.ts";
import { createIsolationRecord } from "./named/isolation-record.ts";
import { createNamedRecords } from "./named/named-records.ts";
import { createSecretKeys } from "./named/secret-keys.ts";
import { createNamedTakeover } from "./named/takeover.ts";
import { noteUnfinished } from "./named/unfinished-paths.ts";
import { createDiskAlerts } from "./notifications/disk-alerts.ts";
import { createNotifier } from "./notifications/notifier.ts";
import { declarePoolGauges } from "./pools/gauges.ts";
import { createGranter } from "./pools/granter.ts";
import { watchBlockers } from "./pools/unblock.ts";
import { createAdvancer } from "./schedules/advance.ts";
import { createOutboxDelivery } from "./schedules/deliver.ts";
import { declareScheduleGauges } from "./schedules/gauges.ts";
import { createRunPlanner } from "./schedules/plan-runs.ts";
import { createRunPruner } from "./schedules/prune-runs.ts";
import { createRunHistory } from "./schedules/run-history.ts";
import { createScheduleClock } from "./schedules/schedule-clock.ts";
import { createScheduler } from "./schedules/scheduler.ts";
import { createWatchdog } from "./schedules/watchdog.ts";
import { createCurrentStats } from "./stats/current.ts";
import { createEditedScriptHook } from "./tasks/edited-script.ts";

/** The cluster services, plus those of the modules `groups` to `stats`. */
export type FeatureServices = ReturnType<typeof createFeatureServices>;

export function createFeatureServices(cluster: ClusterServices) {
  const services = createScheduleServices(createNamedServices(createGroupServices(cluster)));
  watchBlockers(services);
  services.lifecycle.add(createGranter(services));
  services.lifecycle.add(createSpanSaver(services));
  services.lifecycle.add(createLinkWatch(services));
  services.lifecycle.add(createDiskAlerts(services));
  declarePoolGauges(services);
  return { ...services, ...createDataSetServices(services) };
}

function createDataSetServices(services: ReturnType<typeof createNamedServices>) {
  const { lifecycle } = services;
  const demand = lifecycle.add(createDemand(services));
  lifecycle.add(createKeeping(services));
  lifecycle.add(createUpkeep(services));
  return {
    importHere: createImports(services),
    dropSpareData: spareCopies({ ...services, demand }),
  };
}

function createGroupServices(cluster: ClusterServices) {
  const { lifecycle } = cluster;
  const services = { ...cluster, cascade: createCascade(cluster) };
  const groupAdvancer = lifecycle.add(createGroupAdvancer(services));
  const groupDriver = lifecycle.add(createGroupDriver({ ...services, groupAdvancer }));
  lifecycle.add(createGangWatch({ ...services, groupDriver }));
  const readSource = createSourceReader(services);
  services.startHooks.add(createEditedScriptHook(services.ports));
  // Before the barrier, so that no rank of a gang starts while another lacks its data.
  services.startHooks.add(lifecycle.add(createDataGate(services)).startHook);
  services.startHooks.add(createNoteFilesHook(services, readSource));
  services.startHooks.add(createGangBarrier(services));
  services.startHooks.add(createGangCleanupHook(services));
  services.startHooks.add(createPackHook(services, readSource));
  services.startHooks.add(createGlobOrderHook(services.ports));
  return { ...services, groupDriver };
}

function createNamedServices(cluster: ReturnType<typeof createGroupServices>) {
  const { lifecycle, named, session, announce, picker } = cluster;
  const services = { ...cluster, namedRecords: createNamedRecords(cluster) };
  cluster.collector.beforeDeleting((record) => noteUnfinished(services, record));
  lifecycle.add(createNamedTakeover(cluster));
  lifecycle.add(createFileReader(cluster));
  lifecycle.add(createIncludeFetcher(cluster));
  // Secrets and cluster types both change which task types this node can run.
  for (const kind of ["secret", "type"] as const) {
    named.onChange(kind, () => {
      if (!session.isRecovered) return;
      announce();
      picker.pick();
    });
  }
  return {
    ...services,
    secretKeys: lifecycle.add(createSecretKeys(services)),
    isolationRecord: lifecycle.add(createIsolationRecord(services)),
  };
}

function createScheduleServices(named: ReturnType<typeof createNamedServices>) {
  const { lifecycle } = named;
  const scheduleClock = lifecycle.add(createScheduleClock(named));
  const runHistory = createRunHistory({ ...named, scheduleClock });
  const services = {
    ...named,
    scheduleClock,
    runHistory,
    runPlanner: createRunPlanner(named),
    delivery: createOutboxDelivery(named),
    notifier: lifecycle.add(createNotifier({ ...named, runHistory })),
    currentStats: createCurrentStats(named),
  };
  const advancer = createAdvancer(services);
  lifecycle.add(createScheduler({ ...services, advancer }));
  lifecycle.add(createRunPruner(services));
  declareScheduleGauges({ ...services, watchdog: lifecycle.add(createWatchdog(services)) });
  return services;
}

/** Adds the services of the module `allocations`. Returns the life of a temporary node. */
export function addAllocationServices(services: FeatureServices): TemporaryLife | undefined {
  const { lifecycle, options } = services;
  if (options.temporary !== undefined) {
    return lifecycle.add(createTemporaryLife(services, options.temporary));
  }
  lifecycle.add(createReaper(services));
  if (options.allocations?.length) lifecycle.add(createAllocator(services, options.allocations));
  return undefined;
}
