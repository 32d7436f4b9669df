import { BlanketError } from "../../core/errors.ts";
import { blobGraceMs } from "../../core/output/blob-uses.ts";
import { startingFiles, type TaskRecord } from "../../core/record/record.ts";
import { type ExportedTask, unfinishedFormat } from "../../core/task/exported-task.ts";
import type { ExportControl } from "../../ports/control/export-import.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertLoaded, assertReady, type Session } from "../base/session.ts";
import { openBlob } from "../files/open-upload.ts";
import type { Members } from "../membership/members.ts";
import { archivedTasks } from "../query/archived-tasks.ts";
import { type ExportTasksDeps, exportTasks } from "../query/export-tasks.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { Replica } from "../replica/replica.ts";
import type { Lookup } from "../replication/lookup.ts";
import type { ResolveDataDeps } from "../submission/resolve-data.ts";
import type { KeyedSubmitter } from "../submission/submit-keyed.ts";
import { importTask } from "../tasks/import-task.ts";
import { importUnfinished } from "../tasks/import-unfinished.ts";
import { assertDeclared, isStrict } from "./input-rules.ts";

interface ExportApiDeps extends ExportTasksDeps, ResolveDataDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly gone: GoneNumbers;
  readonly members: Members;
  readonly presenter: TaskPresenter;
  readonly lookup: Lookup;
  readonly keyedSubmitter: KeyedSubmitter;
}

export function createExportApi(deps: ExportApiDeps): ExportControl {
  const { ports, presenter } = deps;
  /** The records of recent export lines. Their tasks may save again before the files are read. */
  const withCheckpoint = new Set<TaskRecord>();

  async function* remembering(tasks: AsyncIterable<ExportedTask>): AsyncGenerator<ExportedTask> {
    for await (const task of tasks) {
      const { format, record } = task;
      if (format === unfinishedFormat && record.checkpoint) {
        withCheckpoint.add(record);
        ports.clock.after(blobGraceMs, () => withCheckpoint.delete(record));
      }
      yield task;
    }
  }

  return {
    archived: (filter, page, signal) => archivedTasks(ports.files, filter, page, signal),
    export(filter) {
      assertLoaded(deps);
      return remembering(exportTasks(deps, filter));
    },
    async import(task, archives) {
      assertReady(deps);
      const { record, created } = await importTask(deps, task, archives);
      return { task: presenter.show(record), created, warnings: [] };
    },
    async exportUpload(idOrPrefix, sha256) {
      const record = await deps.lookup.record(idOrPrefix);
      const { id } = record;
      const exported = [...withCheckpoint].filter((each) => each.id === id);
      const files = [record, ...exported].flatMap(startingFiles);
      const upload = files.find((file) => file.sha256 === sha256);
      if (upload !== undefined) return openBlob(deps, record, upload);
      const sentence = `${id} has no upload with that SHA-256; the task may have been edited, so export it again.`;
      throw new BlanketError("FILE_UNKNOWN", sentence, { id });
    },
    async importUnfinished(task, uploads) {
      assertReady(deps);
      const { spec } = task.record.decided;
      if (isStrict(deps, spec.type)) await assertDeclared(deps, spec);
      const { record, created } = await importUnfinished(deps, task.record, uploads);
      return { task: presenter.show(record), created, warnings: [] };
    },
  };
}
