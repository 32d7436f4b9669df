import { BlanketError } from "../../core/errors.ts";
import type { WorkerView } from "../../core/worker.ts";
import type { Assignment, ExternalControl } from "../../ports/external-control.ts";
import { assertReady, type EngineContext } from "../context.ts";
import type { ExternalPoll } from "../dispatch/external-poll.ts";
import { heardOf, notYours, refuseEnding } from "../execution/external-attempt.ts";
import type { ExternalRun } from "../execution/external-run.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import { findRecord } from "../replication/lookup.ts";
import { finishTask } from "../tasks/finish-external.ts";

interface State {
  readonly context: EngineContext;
  readonly presenter: TaskPresenter;
}

/** The part of control that external workers use. */
export function createExternalControl(
  context: EngineContext,
  externalPoll: ExternalPoll,
  presenter: TaskPresenter,
  findWorker: (idOrPrefix: string) => Promise<WorkerView>,
): ExternalControl {
  const state: State = { context, presenter };
  const { files } = context.ports;

  /** A worker that calls while the store is away lives all the same. */
  async function held(idOrPrefix: string, attempt: number): Promise<ExternalRun> {
    const run = heardOf(context, await findRecord(context, idOrPrefix), attempt);
    assertReady(context);
    return run;
  }

  return {
    addExternalWorkers: externalPoll.add,
    async claimTask(workerId, signal) {
      assertReady(context);
      const run = await externalPoll.claim(workerId, signal).catch(async (error: unknown) => {
        const isUnknown = error instanceof BlanketError && error.code === "WORKER_UNKNOWN";
        throw isUnknown ? elsewhere(await findWorker(workerId)) : error;
      });
      return run === undefined ? undefined : assignmentOf(state, run);
    },
    async runTask(idOrPrefix, attempt) {
      const run = await held(idOrPrefix, attempt);
      refuseEnding(run);
      run.begin();
      await context.replica.live(run.id)?.committed;
      const record = await findRecord(context, run.id);
      // What is not on disk never began: it is given up when the store is read anew.
      if (record.started[attempt] === undefined) throw notYours(context, record, attempt);
      return presenter.show(record);
    },
    finishTask: async (idOrPrefix, attempt, end) =>
      presenter.show(await finishTask(context, idOrPrefix, attempt, end)),
    async addToLog(idOrPrefix, attempt, stream, bytes) {
      const { id } = await held(idOrPrefix, attempt);
      await files.appendLog(id, stream, bytes, attempt);
    },
    async addResult(idOrPrefix, attempt, path, chunks) {
      const run = await held(idOrPrefix, attempt);
      const { uploadBytesMax } = context.options;
      const blob = await files.storeBlob(heardWith(context, run, chunks), uploadBytesMax);
      // It may have taken long.
      await held(idOrPrefix, attempt);
      await files.placeResult(run.id, { path, ...blob }, attempt);
    },
  };
}

function elsewhere({ id, node }: WorkerView): BlanketError {
  return new BlanketError(
    "TRANSITION_ILLEGAL",
    `the worker ${id} gets its tasks from the node ${node}; ask there.`,
    { id, node },
  );
}

/** The node's own part of the environment means nothing elsewhere, nor does a path of its disk. */
async function assignmentOf(
  { context, presenter }: State,
  { id, request, terms }: ExternalRun,
): Promise<Assignment | undefined> {
  if (request === undefined) return undefined;
  const { baseEnvironment } = context.options;
  const own = Object.entries(request.environment).filter(
    ([name, value]) => baseEnvironment[name] !== value && name !== "BLANKET_PROGRESS_FILE",
  );
  return {
    task: presenter.show(await findRecord(context, id)),
    argv: request.argv,
    environment: Object.fromEntries(own),
    lease: terms.silenceMsMax / 1_000,
  };
}

/** Each part of an upload says that the worker lives. */
async function* heardWith(
  { external }: EngineContext,
  run: ExternalRun,
  chunks: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    external.heard(run);
    yield chunk;
  }
}
