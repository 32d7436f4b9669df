import type { EventView } from "../core/events/event.ts";
import type { LogOrder } from "../core/log/order.ts";
import type { Why } from "../core/placement/explanation.ts";
import type { TaskTypeView } from "../core/task-type/type-view.ts";
import type { TaskView } from "../core/task/task-view.ts";
import type { WorkerView } from "../core/worker.ts";
import { accessRequests, type AccessRequests } from "./access.ts";
import { parseBaseUrl } from "./base-url.ts";
import { editTask, type EditOptions, type TaskChanges } from "./edit.ts";
import { followEvents } from "./events.ts";
import {
  exportImportRequests,
  type ArchiveQuery,
  type ExportOptions,
  type ImportedTask,
} from "./export-import.ts";
import { perhapsTaken } from "./failures.ts";
import { createHttp, type Http } from "./http.ts";
import { followLog, logLines, logOrder, type LogItem, type LogOptions } from "./log.ts";
import type { UploadFile } from "./multipart.ts";
import { nodeRequests, type NodeRequests } from "./nodes.ts";
import { submitTasks, type ListOutcome } from "./submit-list.ts";
import { submitTask, type NewTask, type SubmittedTask } from "./submit.ts";
import { taskListPath, type TaskQuery } from "./task-query.ts";
import { attachWorkers, type AttachedWorkers, type NewWorkers } from "./workers.ts";

export interface ClientOptions {
  /** Of any node: `http://HOST:PORT`. */
  readonly url: string;
  readonly token?: string | undefined;
  /** Certificates (PEM) to believe in place of those that Node.js knows. */
  readonly ca?: string | undefined;
  /** Silence after which a question is given up; default 30 s. What waits for a task waits on. */
  readonly timeoutMs?: number;
}

/** 0 to 100, and what the task is doing. */
export interface ToldProgress {
  readonly progress: number;
  readonly note?: string;
  readonly attempt?: number;
}

/** All files of a task as a tar.gz. */
export interface FetchedArchive {
  /** They break off with an error where the files can't be read. */
  readonly bytes: AsyncIterable<Uint8Array>;
  /** About how many there are once they are unzipped, where the node says so. */
  readonly tarBytes: number | undefined;
}

/**
 * Asks one node over REST. Ids may be any unique prefix. All throw what the node answers as an
 * error, with its code, and NODE_UNREACHABLE where none answers.
 */
export interface Client extends NodeRequests, AccessRequests {
  readonly url: string;
  /** A task with a key is sent again by itself where its fate is unknown. */
  submit(task: NewTask, files?: readonly UploadFile[]): Promise<SubmittedTask>;
  /** What became of each task of a list, in its order; sent again where all have keys. */
  submitAll(tasks: readonly NewTask[]): Promise<readonly ListOutcome[]>;
  tasks(query: TaskQuery): Promise<readonly TaskView[]>;
  /** How many there are, whatever the limit. */
  countTasks(query: TaskQuery): Promise<number>;
  /** Those that have left the cluster and are kept on the node that is asked, the newest last. */
  archivedTasks(query: ArchiveQuery): Promise<readonly TaskView[]>;
  task(id: string): Promise<TaskView>;
  /** Why it does not run, node by node. */
  why(id: string): Promise<Why>;
  /** Answers once the task is gone, for a running one after its processes are. */
  removeTask(id: string, isForced?: boolean): Promise<{ readonly id: string }>;
  /**
   * Answers once it is decided, for a running task after its processes are gone; HELD where its
   * node is away, unless `isForced` gives it up.
   */
  cancelTask(id: string, isForced?: boolean): Promise<TaskView>;
  /** Changes what it will run with, until it is claimed. */
  editTask(id: string, changes: TaskChanges, options?: EditOptions): Promise<TaskView>;
  pauseTask(id: string): Promise<TaskView>;
  resumeTask(id: string): Promise<TaskView>;
  /** The new task. With `isForced` also of a HELD one, which may then run twice. */
  retryTask(id: string, isForced?: boolean): Promise<TaskView>;
  /** How far a running task is; with `attempt` refused once that one is over. */
  tellProgress(id: string, progress: ToldProgress): Promise<TaskView>;
  followLog(id: string, options: LogOptions): AsyncGenerator<LogItem>;
  logLines(id: string, options: LogOptions): AsyncGenerator<LogItem>;
  logOrder(id: string, attempt?: number): Promise<LogOrder>;
  /** The bytes of one log file as they are now. */
  readLog(
    id: string,
    stream: "stdout" | "stderr",
    attempt?: number,
  ): Promise<AsyncIterable<Uint8Array>>;
  archive(id: string, attempt?: number): Promise<FetchedArchive>;
  /** Tasks that have ended, one JSON object a line, secrets included. */
  exportTasks(options: ExportOptions): Promise<AsyncIterable<Uint8Array>>;
  /** Takes in a line of an export with archives of its files. @throws TASK_GONE */
  importTask(line: string, archives: readonly UploadFile[]): Promise<ImportedTask>;
  /** What happens from now on. `types` are names of events with commas between them; all else. */
  events(types: string | undefined, signal: AbortSignal): AsyncGenerator<EventView>;
  taskTypes(): Promise<readonly TaskTypeView[]>;
  taskType(name: string): Promise<TaskTypeView>;
  workers(): Promise<readonly WorkerView[]>;
  addWorkers(workers: NewWorkers): Promise<readonly WorkerView[]>;
  /** Workers that live as long as the connection does. */
  attachWorkers(workers: NewWorkers, signal: AbortSignal): Promise<AttachedWorkers>;
  worker(id: string): Promise<WorkerView>;
  changeWorker(id: string, change: "pause" | "resume" | "restart"): Promise<WorkerView>;
  removeWorker(id: string): Promise<{ readonly id: string }>;
  /** Closes idle connections. */
  close(): void;
}

/** @throws COMMAND_INVALID where `url` is none */
export function createClient(options: ClientOptions): Client {
  const http = createHttp({
    url: parseBaseUrl(options.url),
    token: options.token,
    ca: options.ca,
    timeoutMs: options.timeoutMs ?? 30_000,
  });
  return {
    url: http.url,
    submit: (task, files = []) => submitTask(http, task, files),
    submitAll: (tasks) => submitTasks(http, tasks),
    ...taskRequests(http),
    ...logRequests(http),
    ...exportImportRequests(http),
    events: (types, signal) => followEvents(http, types, signal),
    taskTypes: () => get(http, "/task_type/"),
    taskType: (name) => get(http, `/task_type/${encodeURIComponent(name)}`),
    ...workerRequests(http),
    ...nodeRequests(http),
    ...accessRequests(http),
    close: http.close,
  };
}

function get<T>(http: Http, path: string): Promise<T> {
  return http.json<T>({ method: "GET", path });
}

function taskPath(id: string): string {
  return `/task/${encodeURIComponent(id)}`;
}

function taskRequests(http: Http) {
  /** The end of a process takes as long as its type allows. */
  const change = <T>(method: "PUT" | "DELETE", path: string) =>
    http.json<T>({ method, path, timeoutMs: 0 });
  return {
    tasks: (query: TaskQuery) => get<readonly TaskView[]>(http, taskListPath(query)),
    countTasks: (query: TaskQuery) => get<number>(http, taskListPath({ ...query, count: true })),
    task: (id: string) => get<TaskView>(http, taskPath(id)),
    why: (id: string) => get<Why>(http, `${taskPath(id)}/why`),
    removeTask: (id: string, isForced = false) =>
      change<{ readonly id: string }>("DELETE", taskPath(id) + force(isForced)),
    cancelTask: (id: string, isForced = false) =>
      change<TaskView>("PUT", `${taskPath(id)}/cancel${force(isForced)}`),
    editTask: (id: string, changes: TaskChanges, options: EditOptions = {}) =>
      editTask(http, taskPath(id), changes, options),
    pauseTask: (id: string) => change<TaskView>("PUT", `${taskPath(id)}/pause`),
    resumeTask: (id: string) => change<TaskView>("PUT", `${taskPath(id)}/resume`),
    retryTask: (id: string, isForced = false) =>
      change<TaskView>("PUT", `${taskPath(id)}/retry${force(isForced)}`).catch((error) => {
        throw perhapsTaken(http.url, error);
      }),
    tellProgress: (id: string, progress: ToldProgress) =>
      http.json<TaskView>({
        method: "PUT",
        path: `${taskPath(id)}/progress`,
        body: { kind: "text", text: JSON.stringify(progress) },
      }),
  };
}

function force(isForced: boolean): string {
  return isForced ? "?force=true" : "";
}

function logRequests(http: Http) {
  return {
    followLog: (id: string, options: LogOptions) => followLog(http, id, options),
    logLines: (id: string, options: LogOptions) => logLines(http, id, options),
    logOrder: (id: string, attempt?: number) => logOrder(http, id, attempt),
    readLog(id: string, stream: "stdout" | "stderr", attempt?: number) {
      const query = attempt === undefined ? "" : `&attempt=${attempt}`;
      const path = `${taskPath(id)}/log/raw?stream=${stream}${query}`;
      return http.open({ method: "GET", path });
    },
    async archive(id: string, attempt?: number): Promise<FetchedArchive> {
      const query = attempt === undefined ? "" : `?attempt=${attempt}`;
      const path = `${taskPath(id)}/archive.tar.gz${query}`;
      const bytes = await http.open({ method: "GET", path });
      return { bytes, tarBytes: Number(bytes.headers["x-blanket-tar-bytes"]) || undefined };
    },
  };
}

function workerRequests(http: Http) {
  return {
    workers: () => get<readonly WorkerView[]>(http, "/worker/"),
    addWorkers: (workers: NewWorkers) =>
      http.json<readonly WorkerView[]>({
        method: "POST",
        path: "/worker/",
        body: { kind: "text", text: JSON.stringify(workers) },
      }),
    attachWorkers: (workers: NewWorkers, signal: AbortSignal) =>
      attachWorkers(http, workers, signal),
    worker: (id: string) => get<WorkerView>(http, `/worker/${encodeURIComponent(id)}`),
    changeWorker: (id: string, change: string) =>
      http.json<WorkerView>({
        method: "PUT",
        path: `/worker/${encodeURIComponent(id)}/${change}`,
      }),
    removeWorker: (id: string) =>
      http.json<{ readonly id: string }>({
        method: "DELETE",
        path: `/worker/${encodeURIComponent(id)}`,
      }),
  };
}
