import { BlanketError } from "../../core/errors.ts";
import { startingFiles } from "../../core/record/record.ts";
import type { WorkerView } from "../../core/worker.ts";
import type { Assignment, ExternalControl } from "../../ports/control/external-workers.ts";
import type { WorkerControl } from "../../ports/control/workers.ts";
import { assertReady } from "../base/session.ts";
import type { ExternalPoll } from "../dispatch/external-poll.ts";
import { recordHeartbeat, attemptNotOwned, refuseEnding } from "../execution/external-attempt.ts";
import { createExternalLogs } from "../execution/external-logs.ts";
import type { ExternalRun } from "../execution/external-run.ts";
import type { Runs } from "../execution/runs.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import { type FinishExternalDeps, finishTask } from "../tasks/finish-external.ts";

interface ExternalWorkerApiDeps extends FinishExternalDeps {
  readonly presenter: TaskPresenter;
  readonly runs: Runs;
  readonly externalPoll: ExternalPoll;
  readonly workerApi: WorkerControl;
}

export function createExternalWorkerApi(deps: ExternalWorkerApiDeps): ExternalControl {
  const { externalPoll, presenter, workerApi } = deps;
  const { files } = deps.ports;
  const logs = createExternalLogs(deps);

  /**
   * Records the heartbeat first: the call shows that the worker is alive even if the store is down.
   */
  async function activeRun(idOrPrefix: string, attempt: number): Promise<ExternalRun> {
    const run = recordHeartbeat(deps, await deps.lookup.record(idOrPrefix), attempt);
    assertReady(deps);
    return run;
  }

  return {
    addExternalWorkers: externalPoll.add,
    async claimTask(workerId, signal) {
      assertReady(deps);
      const run = await externalPoll.claim(workerId, signal).catch(async (error: unknown) => {
        const isUnknown = error instanceof BlanketError && error.code === "WORKER_UNKNOWN";
        throw isUnknown ? wrongNode(await workerApi.worker(workerId)) : error;
      });
      return run === undefined ? undefined : assignmentOf(deps, run);
    },
    async runTask(idOrPrefix, attempt) {
      const run = await activeRun(idOrPrefix, attempt);
      refuseEnding(run);
      run.begin();
      await deps.replica.live(run.id)?.committed;
      const record = await deps.lookup.record(run.id);
      // A start that is not on disk does not count. The attempt is released when the store reloads.
      if (record.started[attempt] === undefined) throw attemptNotOwned(deps, record, attempt);
      return presenter.show(record);
    },
    async finishTask(idOrPrefix, attempt, end) {
      const { id } = await deps.lookup.record(idOrPrefix);
      await logs.end(id, attempt);
      const note = end.note === undefined ? {} : { note: deps.runs.mask(id, end.note) };
      return presenter.show(await finishTask(deps, id, attempt, { ...end, ...note }));
    },
    async addToLog(idOrPrefix, attempt, stream, bytes) {
      const { id } = await activeRun(idOrPrefix, attempt);
      await logs.append(id, attempt, stream, bytes);
    },
    async addResult(idOrPrefix, attempt, path, chunks) {
      const run = await activeRun(idOrPrefix, attempt);
      const { uploadBytesMax } = deps.options;
      const blob = await files.storeBlob(withHeartbeats(deps, run, chunks), uploadBytesMax);
      // Check again, because the attempt may have ended during a long upload.
      await activeRun(idOrPrefix, attempt);
      await files.placeResult(run.id, { path, ...blob }, attempt);
    },
  };
}

function wrongNode({ id, node }: WorkerView): BlanketError {
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `the worker ${id} belongs to the node ${node}; send its requests to that node.`,
    { id, node },
  );
}

/**
 * Omits the node's base environment and progress file path, which mean nothing on another machine.
 */
async function assignmentOf(
  deps: ExternalWorkerApiDeps,
  { id, request, terms }: ExternalRun,
): Promise<Assignment | undefined> {
  if (request === undefined) return undefined;
  const { baseEnvironment } = deps.options;
  const variables = Object.entries(request.environment).filter(
    ([name, value]) => baseEnvironment[name] !== value && name !== "BLANKET_PROGRESS_FILE",
  );
  const record = await deps.lookup.record(id);
  return {
    // The worker downloads `files`, so they must include those of the checkpoint.
    task: { ...deps.presenter.show(record), files: startingFiles(record) },
    argv: request.argv,
    environment: Object.fromEntries(variables),
    lease: terms.silenceMsMax / 1_000,
  };
}

/** Counts each uploaded chunk as a heartbeat from the worker. */
async function* withHeartbeats(
  { external }: ExternalWorkerApiDeps,
  run: ExternalRun,
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    external.heartbeat(run);
    yield chunk;
  }
}
