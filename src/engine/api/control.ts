import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { Control, Submitted } from "../../ports/control.ts";
import type { ExternalControl } from "../../ports/external-control.ts";
import { createStreamSlots } from "../base/stream-slots.ts";
import { assertReady, assertLoaded, type EngineContext } from "../context.ts";
import type { Picker } from "../dispatch/picker.ts";
import { heardOf, notYours, refuseEnding } from "../execution/external-attempt.ts";
import { isWithKeeper, type Runs } from "../execution/runs.ts";
import { openUpload } from "../files/open-upload.ts";
import type { Cluster } from "../peer-api/cluster.ts";
import { archivedTasks } from "../query/archived-tasks.ts";
import { exportTasks } from "../query/export-tasks.ts";
import type { Listing } from "../query/listing.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import { findRecord, lookUp } from "../replication/lookup.ts";
import type { Accepted, Submitter } from "../submission/submit.ts";
import { saveCheckpoint } from "../tasks/checkpoint.ts";
import type { Editor } from "../tasks/edit.ts";
import { importTask } from "../tasks/import-task.ts";
import type { TaskActions } from "../tasks/task-actions.ts";
import { createAccess } from "./access.ts";
import { createEventControl } from "./events.ts";
import { explainTask } from "./explain.ts";
import { createLogControl } from "./logs.ts";
import type { NodeApi } from "./nodes.ts";
import { statusOf } from "./status.ts";
import { createTypeApi } from "./task-types.ts";
import type { WorkerControl } from "./workers.ts";

/** The loops that control hands its work to. */
export interface ControlDeps {
  readonly context: EngineContext;
  readonly listing: Listing;
  readonly submitter: Submitter;
  readonly taskActions: TaskActions;
  readonly editor: Editor;
  readonly runs: Runs;
  readonly picker: Picker;
  readonly presenter: TaskPresenter;
  readonly workerControl: WorkerControl;
  readonly nodeApi: NodeApi;
  readonly externalControl: ExternalControl;
  readonly heldUpTo: Cluster["heldUpTo"];
}

/** Everything that users can ask, put together from the loops of the engine. */
export function createControl(deps: ControlDeps): Control {
  const { context, presenter, nodeApi, workerControl, externalControl } = deps;
  const { ports, options } = context;
  const slots = createStreamSlots();
  return {
    ...taskControl(deps),
    ...createLogControl(context, presenter, slots),
    ...createEventControl(context, slots, deps.heldUpTo),
    ...workerControl,
    ...externalControl,
    ...nodeApi,
    ...createTypeApi(context),
    ...createAccess(context, deps.runs),
    upload(chunks) {
      assertReady(deps.context);
      return ports.files.storeBlob(chunks, options.uploadBytesMax);
    },
    archived: (filter, limit, signal) => archivedTasks(ports.files, filter, limit, signal),
    export(filter) {
      assertLoaded(context);
      return exportTasks(context, presenter, filter);
    },
    async import(task, archives) {
      assertReady(context);
      const { record, created } = await importTask(context, task, archives);
      return { task: presenter.show(record), created, warnings: [] };
    },
    async checkpoint(idOrPrefix, text, attempt) {
      const record = await findRecord(context, idOrPrefix);
      return presenter.show(await saveCheckpoint(context, record, text, attempt));
    },
    joinToken: options.joinToken,
    status: () => statusOf(deps),
    config: () => options.config,
    version: () => options.version,
  };
}

type TaskControl = Pick<
  Control,
  | "submit"
  | "list"
  | "count"
  | "find"
  | "why"
  | "wait"
  | "cancel"
  | "remove"
  | "edit"
  | "taskFile"
  | "pause"
  | "resume"
  | "retry"
  | "progress"
>;

function taskControl(deps: ControlDeps): TaskControl {
  const { context, presenter, taskActions, editor, submitter, listing, runs, nodeApi } = deps;

  /** For what changes a task: refused while nothing can be stored. */
  async function change(idOrPrefix: string, act: (id: TaskId) => Promise<TaskRecord>) {
    assertReady(context);
    return presenter.show(await act(await lookUp(context, idOrPrefix)));
  }

  function submitted({ record, created, warnings }: Accepted): Submitted {
    return { task: presenter.show(record), created, warnings };
  }

  return {
    async submit(submission, submittedBy) {
      assertReady(deps.context);
      return submitted(await submitter.submit(submission, submittedBy));
    },
    async list(filter, page) {
      assertLoaded(context);
      return presenter.showAll(await listing.page(filter, page));
    },
    async count(filter) {
      assertLoaded(context);
      return listing.count(filter);
    },
    find: async (idOrPrefix) => presenter.show(await findRecord(context, idOrPrefix)),
    why: async (idOrPrefix) =>
      explainTask(context, presenter, nodeApi, await findRecord(context, idOrPrefix)),
    async wait(id, signal) {
      assertLoaded(context);
      return presenter.show(await taskActions.closed(id, signal));
    },
    cancel: async (idOrPrefix, isForced) =>
      change(idOrPrefix, (id) => taskActions.cancel(id, isForced)),
    remove: async (idOrPrefix, isForced) =>
      change(idOrPrefix, (id) => taskActions.remove(id, isForced)),
    edit: async (idOrPrefix, edit, revisions) =>
      change(idOrPrefix, (id) => editor.edit(id, edit, revisions)),
    taskFile: async (idOrPrefix, path) =>
      openUpload(context, await findRecord(context, idOrPrefix), path),
    pause: async (idOrPrefix) => change(idOrPrefix, (id) => editor.setPaused(id, true)),
    resume: async (idOrPrefix) => change(idOrPrefix, (id) => editor.setPaused(id, false)),
    async retry(idOrPrefix, submittedBy, isForced = false) {
      assertReady(deps.context);
      const found = await findRecord(context, idOrPrefix);
      const isOver = found.decided.value.phase === "CLOSED" || found.forced;
      const make = async (of: TaskRecord) =>
        presenter.show((await submitter.retry(of, submittedBy)).record);
      if (isOver) return make(found);
      if (isForced) return taskActions.replace(found.id, make);
      throw illegal(found, presenter, "has not ended and can't be retried; cancel it first");
    },
    async progress(idOrPrefix, percent, note, attempt) {
      const record = await findRecord(context, idOrPrefix);
      if (attempt !== undefined) fence(context, record, attempt);
      const state = presenter.stateOf(record);
      // A command may say something before its keeper has said that it runs.
      if (state !== "RUNNING" && !runs.ofTask(record.id).some(isWithKeeper)) {
        throw illegal(record, presenter, `is ${state}; only a running task has progress`);
      }
      runs.progress.set(record.id, { percent, note });
      return presenter.show(record);
    },
  };
}

/** A process of an attempt that is over must not speak for the one that followed. */
function fence(context: EngineContext, record: TaskRecord, attempt: number): void {
  if (record.decided.value.n !== attempt) throw notYours(context, record, attempt);
  if (context.external.has(record.id, attempt)) {
    refuseEnding(heardOf(context, record, attempt));
  }
}

function illegal(record: TaskRecord, presenter: TaskPresenter, why: string): BlanketError {
  const { id } = record;
  return new BlanketError("TRANSITION_ILLEGAL", `${id} ${why}.`, {
    id,
    state: presenter.stateOf(record),
  });
}
