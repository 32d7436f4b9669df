import type { TaskId } from "../core/ids.ts";
import type { Progress } from "../core/task/to-view.ts";
import { createCopies } from "./copies/copies.ts";
import { createDeletionNotes } from "./copies/deletion-notes.ts";
import { createDataFetcher } from "./data-trees/fetcher.ts";
import { createManifests } from "./data-trees/manifests.ts";
import { createDataTrees } from "./data-trees/trees.ts";
import { createClaimAhead } from "./dispatch/claim-ahead.ts";
import { createClaimer } from "./dispatch/claimer.ts";
import { createCompleter } from "./dispatch/complete.ts";
import { createFairShare } from "./dispatch/fair-share.ts";
import { createGpuCap } from "./dispatch/gpu-cap.ts";
import { createKeptRooms } from "./dispatch/kept-rooms.ts";
import { createLocalWorkers } from "./dispatch/local-workers.ts";
import { createHandovers } from "./dispatch/overdue.ts";
import { type Picker, createPicker } from "./dispatch/picker.ts";
import { createPreempter } from "./dispatch/preempter.ts";
import { createAbsentAccounts } from "./execution/absent-accounts.ts";
import { createAbsentDirectories } from "./execution/absent-directories.ts";
import { createPersonHook } from "./execution/attempt-plan.ts";
import { createUnsealHook } from "./execution/caller-environment.ts";
import { createLogLimits } from "./execution/log-limits.ts";
import { keepDirectoriesPrivate } from "./execution/private-directories.ts";
import { type Runs, createRuns } from "./execution/runs.ts";
import { createSecretsHook } from "./execution/task-secrets.ts";
import { createUnrecordedAttempts } from "./execution/unrecorded-attempts.ts";
import type { MakeRoom } from "./files/make-room.ts";
import { createReaderSearch } from "./groups/output-readers.ts";
import { createPlans } from "./groups/plans.ts";
import { createHealth } from "./health/health.ts";
import type { NodeServices } from "./node-services.ts";
import { stopsForPermits } from "./pools/overdue-holders.ts";
import { createPoolQueues } from "./pools/pool-queues.ts";
import { createGangs } from "./query/gangs.ts";
import { createMemberStates } from "./query/member-states.ts";
import { createExplainPreemption } from "./query/preemptions.ts";
import { createStalls } from "./query/stalls.ts";
import { createStartGate } from "./query/start-gate.ts";
import { createTaskPresenter } from "./query/task-view.ts";
import type { LiveTask } from "./replica/replica.ts";
import { createLookup } from "./replication/lookup.ts";
import { createMerger } from "./replication/merge-records.ts";
import { createCleaner } from "./retention/cleaner.ts";
import { createCollector } from "./retention/collect.ts";
import { createDiskWarning } from "./retention/disk-warning.ts";
import type { Freeing } from "./retention/expendable.ts";
import { createExpiredKeys } from "./retention/expired-keys.ts";
import { createLocalResults } from "./retention/local-results.ts";
import { createShortage, type Shortage } from "./retention/shortage.ts";
import { createUploadPruner } from "./retention/unused-uploads.ts";
import { createClaimKey } from "./submission/claim-key.ts";
import { createCreator } from "./submission/create.ts";
import { createLocalDirectories } from "./submission/local-directories.ts";
import { createOptionalKeys } from "./submission/optional-keys.ts";
import { createKeyedSubmitter } from "./submission/submit-keyed.ts";
import { createSubmitter } from "./submission/submit.ts";
import { createCheckpoints } from "./tasks/checkpoint.ts";
import { createCleanupCreator } from "./tasks/create-cleanups.ts";
import { createEditor } from "./tasks/edit.ts";
import { type TaskActions, createTaskActions } from "./tasks/task-actions.ts";

/** The node services, plus the services of the modules `execution` to `tasks`. */
export type TaskServices = ReturnType<typeof createTaskServices>;

/** Calls from these services up into later modules. */
export interface TaskCallbacks {
  /** A task on this node has reported its progress. */
  progressed(id: TaskId, progress: Progress): void;
  readonly dropSpareData: Freeing;
}

export function createTaskServices(node: NodeServices, callbacks: TaskCallbacks) {
  const { lifecycle } = node;
  const makeRoom: MakeRoom = (bytes) => shortage.makeRoom(bytes);
  const running = createDispatchServices({ ...node, makeRoom }, callbacks, (task) =>
    taskActions.expire(task),
  );

  const uploadPruner = lifecycle.add(createUploadPruner(running));
  const retention = { ...running, uploadPruner, collector: createCollector(running) };
  const expiredKeys = createExpiredKeys(retention);
  const deletionNotes = lifecycle.add(createDeletionNotes(retention));
  const space = { ...retention, localResults: createLocalResults(retention, deletionNotes.add) };
  const cleaner = lifecycle.add(createCleaner(space));
  const shortage: Shortage = lifecycle.add(
    createShortage({ ...space, dropSpareData: callbacks.dropSpareData }),
  );
  lifecycle.add(createDiskWarning(space));
  lifecycle.add(createLogLimits(running));

  const replication = {
    ...space,
    expiredKeys,
    merger: createMerger({ ...retention, expiredKeys }),
  };
  const copies = lifecycle.add(createCopies(replication));
  const keyedSubmitter = lifecycle.add(
    createKeyedSubmitter({ ...replication, claimKey: createClaimKey(replication) }),
  );
  lifecycle.add(createCleanupCreator(replication));
  const trees = createTreeServices(running);
  const editor = createEditor({ ...running, ...trees });
  const taskActions: TaskActions = createTaskActions({ ...running, keyedSubmitter, editor });
  const lookup = createLookup(replication);
  const creator = createCreator(running);

  return {
    ...replication,
    ...trees,
    creator,
    cleaner,
    copies,
    keyedSubmitter,
    taskActions,
    lookup,
    submitter: createSubmitter({
      ...running,
      ...trees,
      keyedSubmitter,
      creator,
      lookup,
      submitWithOptionalKey: createOptionalKeys({ ...running, keyedSubmitter, creator }),
    }),
    editor,
    checkpoints: createCheckpoints(replication),
  };
}

function createTreeServices(node: NodeServices & { readonly makeRoom: MakeRoom }) {
  const manifests = createManifests(node);
  const dataTrees = createDataTrees({ ...node, manifests });
  const dataFetcher = node.lifecycle.add(createDataFetcher({ ...node, manifests, dataTrees }));
  return { manifests, dataTrees, dataFetcher };
}

/**
 * These services form a cycle: a pick starts a run, and the run's completion frees the worker for
 * the next pick.
 */
function createDispatchServices(
  node: NodeServices & { readonly makeRoom: MakeRoom },
  { progressed }: TaskCallbacks,
  expire: (task: LiveTask) => void,
) {
  const { lifecycle } = node;
  const unrecorded = lifecycle.add(createUnrecordedAttempts());
  const claimAhead = createClaimAhead(node);
  const runs: Runs = createRuns(node, {
    over: (id, attempt, end) => completer.ended(id, attempt, end),
    skipped: (id, attempt, reason) => completer.skipped(id, attempt, reason),
    unstarted: (id, attempt, why) => completer.unstarted(id, attempt, why),
    incomplete: (id, attempt) => completer.incomplete(id, attempt),
    running: (record) => preempter.started(record),
    launching: claimAhead.enqueue,
    progressed,
  });
  if (node.options.hasAccounts) lifecycle.add(keepDirectoriesPrivate(node.ports, runs));
  const memberStates = createMemberStates(node, runs.progress);
  const fairShare = createFairShare(node);
  const gangs = createGangs({ ...node, fairShare });
  const startGate = createStartGate({ ...node, gangs, unrecorded, memberStates });
  const health = createHealth(node, () => picker.pick());
  const absentDirectories = createAbsentDirectories(node, () => picker.reconsiderHeld());
  node.startHooks.add(createPersonHook(node));
  node.startHooks.add(absentDirectories.startHook);
  node.startHooks.add(createUnsealHook(node));
  node.startHooks.add(createSecretsHook(node));
  const execution = {
    ...node,
    localDirectories: createLocalDirectories(node),
    absentDirectories: lifecycle.add(absentDirectories),
    absentAccounts: lifecycle.add(createAbsentAccounts(node, () => picker.pick())),
    gangs,
    health,
    unrecorded,
    memberStates,
    stalls: lifecycle.add(createStalls()),
    startGate,
    claimAhead,
    fairShare,
    gpuCap: createGpuCap(
      { ...node, runs, fairShare, gangs },
      { lists: () => picker.lists(), entryOf: (id) => picker.entryOf(id) },
    ),
    handovers: createHandovers(node),
    keptRooms: createKeptRooms({ ...node, gangs, startGate }),
    explainPreemption: createExplainPreemption(node),
    runs: lifecycle.add(runs),
  };

  const poolQueues = lifecycle.add(createPoolQueues(execution));
  const picker: Picker = createPicker(execution, {
    take: (task, worker) => claimer.take(task, worker),
    expire,
    awaitPermit: (task) => poolQueues.touch(task.working),
  });
  const placing = { ...execution, plans: createPlans(node), picker: lifecycle.add(picker) };
  const dispatch = { ...placing, poolQueues, nodesOfReaders: createReaderSearch(placing) };
  const claimer = lifecycle.add(createClaimer(dispatch));
  const preempter = lifecycle.add(createPreempter(dispatch, () => stopsForPermits(dispatch)));
  const completer = createCompleter(dispatch);

  return {
    ...dispatch,
    completer,
    presenter: createTaskPresenter(execution),
    localWorkers: createLocalWorkers(dispatch),
  };
}
