import { ignoresDirectives, jobScriptVariable } from "../../core/driver/batch.ts";
import type { SubmissionPreview } from "../../core/group/view.ts";
import { shellLine } from "../../core/shell-word.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { apiOf } from "../api/call.ts";
import type { LongCall } from "../api/long-calls.ts";
import type { Notice } from "../api/observer.ts";
import { blobRequests, timeoutFor } from "../blobs.ts";
import {
  type TaskChanges,
  type EditOptions,
  type RetryChanges,
  type Retried,
  editTask,
  retryWith,
} from "../edit.ts";
import type { Http } from "../http.ts";
import {
  type NewSchedule,
  type SavedSchedule,
  type ScheduleEdit,
  type ScheduleEditOptions,
  scheduleRequests,
} from "../schedules.ts";
import { type NewTask, type SubmittedTask, withKey, submitTask, bodyOf } from "../submit.ts";
import type { Declaring } from "./declared.ts";
import type { UploadOptions, Send, SendOptions } from "./send-uploads.ts";
import { type Files, listUploads, withFiles, mergeUploads } from "./with-uploads.ts";

export type FileOptions = UploadOptions & { readonly files?: Files };

/** The calls that take files and directories. @see docs/javascript.md#send-files */
export interface UploadRequests {
  /** Retries transient failures if the task has a key. With several addresses, it gets one. */
  submit(task: NewTask, files?: Files, options?: UploadOptions): Promise<SubmittedTask>;
  /** What `submit` would run, or its error. The files are uploaded, but no task is created. */
  previewSubmission(
    task: NewTask,
    files?: Files,
    options?: UploadOptions,
  ): Promise<SubmissionPreview>;
  /** Allowed until a worker claims the task. */
  editTask(
    id: string,
    changes: TaskChanges,
    options?: FileOptions & EditOptions,
  ): Promise<TaskView>;
  /** Like `retryTask`, but takes the changes of an edit, and tells which steps run again. */
  retryWith(
    id: string,
    changes: RetryChanges,
    files?: Files,
    options?: UploadOptions,
  ): Promise<Retried>;
  /** Creates or replaces a schedule. With `replace: false`, a different one is SCHEDULE_EXISTS. */
  setSchedule(
    name: string,
    schedule: NewSchedule,
    options?: FileOptions & { readonly replace?: boolean },
  ): Promise<SavedSchedule>;
  /** `files` are added to the schedule's uploads. */
  editSchedule(
    name: string,
    edit: ScheduleEdit,
    options?: FileOptions & ScheduleEditOptions,
  ): Promise<SavedSchedule>;
}

type Listed = Parameters<Send<unknown>>[0];

interface Uploaded extends Listed {
  readonly http: Http;
  readonly signal: AbortSignal;
}

function createUpload(run: LongCall) {
  return function upload<T extends object>(
    { files = [], typeFiles, ...options }: FileOptions & SendOptions,
    findTasks: (http: Http) => Promise<readonly Declaring[]>,
    send: (uploaded: Uploaded) => Promise<T>,
  ): Promise<T> {
    const unheard = new Set<string>();
    const { onNotice = ({ message }: Notice) => void unheard.add(message) } = options;
    return run({ ...options, onNotice }, async (http, observer) => {
      const target = {
        ...blobRequests(http),
        urls: http.urls,
        get url() {
          return http.url;
        },
      };
      async function declared() {
        const { declaredPaths } = await import("./declared.ts");
        const findType = (name: string) => apiOf(http)("GET /task_type/:name", { name });
        return declaredPaths(findType, await findTasks(http), typeFiles);
      }
      const result = await withFiles(target, files, { ...observer, declared }, (fields) =>
        send({ ...fields, http, signal: observer.signal }),
      );
      const { warnings } = result as Partial<SubmittedTask>;
      return warnings ? { ...result, warnings: [...unheard, ...warnings] } : result;
    });
  };
}

export function uploadRequests(run: LongCall): UploadRequests {
  const upload = createUpload(run);
  return {
    async submit(asked, files = [], options) {
      const given = await withLocalScript(asked, files);
      const { key, type, tags, gpuMemory, gpuModel } = given;
      const resources =
        gpuMemory || gpuModel?.length ? { gpus: 1, ...given.resources } : given.resources;
      let task = given;
      return upload(
        { ...options, files, key, command: commandOf(given), task: { type, tags, resources } },
        async () => [given],
        ({ http, uploads, signal }) => {
          // The key must stay the same if the uploads are sent again.
          task = withKey(task, http);
          return submitTask(http, adding(task, uploads), signal);
        },
      );
    },
    previewSubmission: (given, files = [], options) =>
      upload(
        { ...options, files },
        async () => [given],
        async ({ http, uploads }) => {
          const task = bodyOf(adding(await withLocalScript(given, files), uploads));
          return apiOf(http)("POST /submission/preview", {}, task, timeoutFor(task));
        },
      ),
    editTask: (id, changes, options = {}) =>
      upload(options, changedTask(id, changes), ({ http, uploads }) =>
        editTask(http, id, adding(changes, uploads), options),
      ),
    retryWith: (id, changes, files = [], options) =>
      upload({ ...options, files }, changedTask(id, changes), ({ http, uploads }) =>
        retryWith(http, id, adding(changes, uploads)),
      ),
    setSchedule: (name, schedule, options = {}) =>
      upload(
        { ...options, command: commandOf(schedule.task) },
        async () => [schedule.task],
        async ({ http, uploads }) => {
          const task = adding(await withLocalScript(schedule.task, options.files), uploads);
          return scheduleRequests(http).setSchedule(name, { ...schedule, task }, options);
        },
      ),
    editSchedule: (name, edit, options = {}) =>
      upload(options, changedSchedule(name, edit), async ({ http, uploads }) => {
        const { schedule, editSchedule } = scheduleRequests(http);
        if (uploads === undefined) return editSchedule(name, edit, options);
        const { uploads: kept = (await schedule(name)).task.uploads } = edit.task ?? {};
        const task = { ...edit.task, uploads: mergeUploads(kept ?? [], uploads) };
        return editSchedule(name, { ...edit, task } as ScheduleEdit, options);
      }),
  };
}

/** Adds the text of the job script that the command runs, if that is a local file. */
export async function withLocalScript<
  T extends Pick<NewTask, "command" | "environment" | "jobScript"> & {
    type: string;
    cwd?: string | null;
  },
>(task: T, files: Files = []): Promise<T> {
  const command = task.type === "bash_task" ? commandOf(task) : undefined;
  if (command === undefined || task.jobScript !== undefined) return task;
  if (files.length === 0 && !task.cwd && !command.includes("/")) return task;
  if (task.environment?.[jobScriptVariable] === ignoresDirectives) return task;
  const { findJobScript } = await import("./job-script.ts");
  const jobScript = findJobScript(command, listUploads(files), task.cwd ?? undefined);
  return jobScript === undefined ? task : { ...task, jobScript };
}

function commandOf(task: Pick<NewTask, "command" | "environment">): string | undefined {
  const command = task.command ?? task.environment?.["DEFAULT_COMMAND"];
  if (Array.isArray(command)) return shellLine(command.map(String));
  return typeof command === "string" ? command : undefined;
}

function changedTask(id: string, changes: Declaring) {
  return async (http: Http) => [await apiOf(http)("GET /task/:id", { id }), changes];
}

function changedSchedule(name: string, { task }: ScheduleEdit) {
  return async (http: Http) => [(await scheduleRequests(http).schedule(name)).task, task ?? {}];
}

/** The order is that of a multipart request, because a repeated key must have the same content. */
function adding<T extends Listed>(body: T, uploads: Listed["uploads"]): T {
  return uploads ? { ...body, uploads: [...(body.uploads ?? []), ...uploads] } : body;
}
