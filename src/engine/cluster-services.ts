import { createReader } from "./api/reads.ts";
import type { ImportHere } from "./data-sets/import.ts";
import { createVoteMover } from "./evacuation/vote-mover.ts";
import { createTaskTakeover } from "./groups/task-takeover.ts";
import { createHoursSync } from "./hours/sync.ts";
import { createChannelPauses } from "./notifications/pauses.ts";
import { createBulkHandler } from "./peer-api/bulk-requests.ts";
import { createCluster } from "./peer-api/cluster.ts";
import { createLocalStatus } from "./peer-api/local-status.ts";
import { createNodeRequestHandler } from "./peer-api/node-requests.ts";
import { endCancelled, onRemoteChange } from "./peer-api/on-remote-change.ts";
import { createRequestHandler } from "./peer-api/task-requests.ts";
import { createStayAwake } from "./power/stay-awake.ts";
import { createWaker } from "./power/waker.ts";
import { createFailover } from "./recovery/failover.ts";
import { createAntiEntropy } from "./replication/anti-entropy.ts";
import { createBroadcast } from "./replication/broadcast.ts";
import { createDraftResolver } from "./replication/drafts.ts";
import { createChainShortener } from "./replication/shorten-chains.ts";
import { deleteFilesFirst } from "./retention/free-space.ts";
import { createGpuWatch } from "./stats/gpu-watch.ts";
import { createSampler } from "./stats/sampler.ts";
import { createUsageMeter } from "./stats/usage-meter.ts";
import { createOpenCommands } from "./streams/open-commands.ts";
import { createStreamServer } from "./streams/serve.ts";
import { createShells } from "./streams/shells.ts";
import { createKeySpaceRepair } from "./submission/key-space-repair.ts";
import type { TaskServices } from "./task-services.ts";

/** The task services, plus the services that exchange tasks with other nodes. */
export type ClusterServices = ReturnType<typeof createClusterServices>;

export function createClusterServices(tasks: TaskServices, importHere: ImportHere) {
  const { replica, runs } = tasks;
  const localStatus = createLocalStatus(tasks);
  const load = { isBacklogged: () => isBacklogged(tasks) };
  const antiEntropy = createAntiEntropy({ ...tasks, ...load }, localStatus.markSynced);
  const broadcast = createBroadcast(tasks, {
    missed: antiEntropy.scheduleSync,
    inFlight: antiEntropy.onFrame,
    ...load,
    storeFailed(removed) {
      endCancelled(tasks);
      for (const id of removed) {
        deleteFilesFirst(tasks, id).catch((error: unknown) =>
          tasks.ports.log.warn("failed to delete a task's files", { task: id, error }),
        );
      }
    },
    progress({ id, percent, note, pack, failure }) {
      // Ignore progress for a closed or unknown task: nothing would ever free the entry.
      const phase = replica.live(id)?.working.decided.value.phase;
      if (phase === undefined || phase === "CLOSED") return;
      runs.progress.setRemote(id, {
        percent,
        note,
        ...(pack && { pack }),
        ...(failure && { failure }),
      });
    },
  });

  const react = onRemoteChange(tasks);
  replica.onPublished((change) => {
    broadcast.onPublished(change);
    const { id, decided, removed } = change.record;
    if (decided.value.phase !== "CLAIMED" || removed) runs.progress.forget(id);
    else runs.retime(change.record);
    // The code that makes a local change also acts on it.
    if (change.source !== "local") react(change.record);
  });

  const keySpaceRepair = createKeySpaceRepair({ ...tasks, antiEntropy });
  const usageMeter = createUsageMeter(tasks);
  const openCommands = createOpenCommands(tasks);
  const gpuWatch = createGpuWatch({ ...tasks, openCommands });
  tasks.lifecycle.add(createSampler({ ...tasks, gpuWatch }));
  const shells = tasks.lifecycle.add(createShells(tasks));
  const serveStream = createStreamServer({ ...tasks, openCommands, shells });
  const waker = tasks.lifecycle.add(createWaker(tasks));
  const inhibitSleep = tasks.options.sleeps && tasks.ports.power?.inhibitSleep;
  if (inhibitSleep) tasks.lifecycle.add(createStayAwake(tasks, inhibitSleep));
  const own = { localStatus, antiEntropy, broadcast, openCommands, gpuWatch, serveStream, waker };
  const base = {
    ...tasks,
    ...own,
    hoursSync: createHoursSync(tasks),
    channelPauses: createChannelPauses(tasks),
  };
  const services = { ...base, keySpaceRepair, usageMeter, taskTakeover: createTaskTakeover(base) };
  const failover = createFailover({ ...services, draftResolver: createDraftResolver(tasks) });
  const handleNodeRequest = createNodeRequestHandler({ ...services, importHere });
  const chainShortener = tasks.lifecycle.add(createChainShortener(tasks));
  const cluster = createCluster({
    ...services,
    failover,
    voteMover: createVoteMover(services),
    handleRequest: createRequestHandler({ ...tasks, chainShortener, handleNodeRequest }),
    handleBulkRequest: createBulkHandler(base, createReader.bind(undefined, services)),
  });
  return { ...services, cluster };
}

/** Fewer waiting tasks are gone too soon for larger batches to matter. */
const backlogMin = 16;

/** Only slots count, because the workers of a driver such as `crontab` are nearly always free. */
function isBacklogged({ picker, workers }: TaskServices): boolean {
  return picker.waiting() >= backlogMin && workers.free() === 0;
}
