import type { EventView } from "../core/events/event.ts";
import type { RankingView } from "../core/group/results.ts";
import type { MembersQuery, MembersView, StepView } from "../core/group/view.ts";
import type { LogLoss } from "../core/log/loss.ts";
import type { LogOrder } from "../core/log/order.ts";
import type { PackItem } from "../core/pack/item-view.ts";
import type { Why } from "../core/placement/explanation.ts";
import type { TaskTypeView } from "../core/task-type/type-view.ts";
import type { Briefly } from "../core/task/brief.ts";
import type { SizesView } from "../core/task/sizes.ts";
import type { TaskView } from "../core/task/task-view.ts";
import type { WorkerView } from "../core/worker.ts";
import { accessRequests, type AccessRequests } from "./access.ts";
import { apiOf, noTimeout } from "./api/call.ts";
import { createLongCalls, type LongCall } from "./api/long-calls.ts";
import { backupRequests } from "./backup.ts";
import { blobRequests, type BlobRequests } from "./blobs.ts";
import { channelRequests, type ChannelRequests } from "./channels.ts";
import { type ClientOptions, createTransport } from "./connect/transport.ts";
import { type DataRequests, dataRequests } from "./data/requests.ts";
import { followEvents } from "./events.ts";
import {
  exportImportRequests,
  type ArchiveQuery,
  type ExportOptions,
  type ImportedTask,
} from "./export-import.ts";
import { perhapsTaken } from "./failures.ts";
import type { DownloadOptions, Downloaded } from "./files/download.ts";
import { resultRequests, type ResultRequests } from "./files/results.ts";
import type { Output, FollowOptions } from "./follow/follow.ts";
import { createLongPoll, pollTask, type WaitOptions, type WaitSource } from "./follow/wait.ts";
import type { Http } from "./http.ts";
import {
  followLog,
  listItems,
  logLines,
  watchingTailOnly,
  type LogItem,
  type LogOptions,
  type OutputItem,
  readOutput,
  readRawLog,
} from "./log.ts";
import type { UploadFile } from "./multipart.ts";
import { hookRequests, type HookRequests } from "./named/hooks.ts";
import { poolRequests, type PoolRequests } from "./named/pools.ts";
import { secretRequests, type SecretRequests } from "./named/secrets.ts";
import { nodeRequests, type NodeRequests } from "./nodes.ts";
import { scheduleRequests, type ScheduleRequests } from "./schedules.ts";
import { type StreamRequests, streamRequests } from "./streams/streams.ts";
import { submitTasks, type ListOutcome } from "./submit-list.ts";
import type { NewTask } from "./submit.ts";
import { type RankingQuery, type TaskQuery } from "./task-query.ts";
import { typeRequests, type TypeRequests } from "./task-types.ts";
import { type UploadRequests, uploadRequests } from "./uploads/requests.ts";
import { attachWorkers, type AttachedWorkers, type NewWorkers } from "./workers.ts";

/** `progress` is a percentage from 0 to 100. */
export interface ProgressReport {
  readonly progress: number;
  readonly note?: string;
  readonly attempt?: number;
}

/** An absent part keeps the value of the previous checkpoint. */
interface CheckpointReport {
  readonly checkpoint?: string;
  /** Relative to the task's directory. */
  readonly files?: readonly string[];
  readonly attempt?: number;
}

/**
 * REST client for a cluster. A unique prefix, name or key works in place of a task id. Every method
 * throws the node's error with its code, or NODE_UNREACHABLE if the node does not respond.
 */
export interface Client
  extends
    ReturnType<typeof backupRequests>,
    BlobRequests,
    DataRequests,
    ResultRequests,
    StreamRequests,
    NodeRequests,
    AccessRequests,
    SecretRequests,
    PoolRequests,
    ChannelRequests,
    Omit<ScheduleRequests, keyof UploadRequests>,
    UploadRequests,
    HookRequests,
    TypeRequests,
    WaitSource {
  /** The address in use, which is one of `urls`. */
  readonly url: string;
  readonly urls: readonly string[];
  /** Returns the task or group when it has ended, also if it failed. @throws WAIT_TIMEOUT */
  wait(id: string, options?: WaitOptions): Promise<TaskView>;
  /** Like `wait`, and passes on the output of the task or its members. Awaits `onOutput`. */
  follow(
    id: string,
    onOutput: (output: Output) => unknown,
    options?: FollowOptions,
  ): Promise<TaskView>;
  /** Saves a task's files, or a folder for each member, in a new or empty directory. */
  download(id: string, directory: string, options?: DownloadOptions): Promise<Downloaded>;
  /**
   * Returns one outcome per task, in order. Tasks may depend on each other by name or key. Retries
   * only if every task has a key.
   */
  submitAll(tasks: readonly NewTask[]): Promise<readonly ListOutcome[]>;
  tasks(query: TaskQuery): Promise<readonly TaskView[]>;
  /** Like `tasks`, with only the fields that a reader of results needs. */
  briefTasks(query: TaskQuery): Promise<readonly Briefly[]>;
  /** Ignores `limit`. */
  countTasks(query: TaskQuery): Promise<number>;
  /** `limit` shortens only the list of tasks, and not the total. */
  sizes(query: TaskQuery): Promise<SizesView>;
  /** Lists the tasks in this node's archive, newest last. */
  archivedTasks(query: ArchiveQuery): Promise<readonly TaskView[]>;
  /** Explains, for each node, why the task is not running. */
  why(id: string): Promise<Why>;
  /** The steps of a workflow run, each after those that it needs. Empty for any other task. */
  steps(id: string): Promise<readonly StepView[]>;
  /** The states of an array's members, including those that have not been launched. */
  members(id: string, query?: MembersQuery): Promise<MembersView>;
  /** The first members of a group in the order of `sort`. The node sorts and cuts them. */
  ranking(id: string, query?: RankingQuery): Promise<RankingView>;
  /** The items of a pack. With `logs`, those that have ended include their log if it is small. */
  items(id: string, options?: { readonly logs?: boolean }): Promise<readonly PackItem[]>;
  /** Resolves after the task is removed and its processes have exited. */
  removeTask(id: string, isForced?: boolean): Promise<{ readonly id: string }>;
  /**
   * Resolves after the cancellation is committed and the task's processes have exited. Returns a
   * HELD task if its node is unreachable, unless `isForced` is set.
   */
  cancelTask(id: string, isForced?: boolean): Promise<TaskView>;
  /** Like `cancelTask`, but a workflow run still runs its `always` steps, after this resolves. */
  teardownTask(id: string): Promise<TaskView>;
  /** Returns the run that has the step. `step` may be left out if only one waits for approval. */
  answerStep(id: string, answer: "approve" | "reject", step?: string): Promise<TaskView>;
  pauseTask(id: string): Promise<TaskView>;
  resumeTask(id: string): Promise<TaskView>;
  /**
   * Returns the new task, or the same group with its failed members reopened. `isForced` also
   * retries a HELD task, which may then run twice.
   */
  retryTask(id: string, isForced?: boolean): Promise<TaskView>;
  /** Reports progress. If `attempt` is set, the node rejects it after that attempt ends. */
  tellProgress(id: string, progress: ProgressReport): Promise<TaskView>;
  /** Saves state for later attempts, and resolves once a quorum of the voters has it. */
  saveCheckpoint(id: string, checkpoint: CheckpointReport): Promise<TaskView>;
  followLog(id: string, options: LogOptions): AsyncGenerator<LogItem>;
  logLines(id: string, options: LogOptions): AsyncGenerator<LogItem>;
  /** The task's output byte for byte. */
  readOutput(
    id: string,
    options: LogOptions & { readonly follow: boolean },
  ): AsyncGenerator<OutputItem>;
  /** How stdout and stderr interleave. */
  logOrder(id: string, attempt?: number): Promise<LogOrder>;
  /** The output that the logs lack. Empty if they are whole. */
  logLosses(id: string, attempt?: number): Promise<readonly LogLoss[]>;
  /** One log file as it is now. If it lacks output, its end throws LOG_INCOMPLETE. */
  readLog(
    id: string,
    stream: "stdout" | "stderr",
    attempt?: number,
    onTailOnly?: () => void,
  ): Promise<AsyncIterable<Uint8Array>>;
  /** Streams tasks as JSON lines, with secrets unmasked. */
  exportTasks(options: ExportOptions): Promise<AsyncIterable<Uint8Array>>;
  /** Imports one line of an export with its tarballs. @throws TASK_GONE */
  importTask(line: string, archives: readonly UploadFile[]): Promise<ImportedTask>;
  /** Downloads an upload that is listed in an unfinished task's export line. */
  exportUpload(id: string, sha256: string): Promise<AsyncIterable<Uint8Array>>;
  /** One file as it was uploaded, by its path in the task's directory. @throws FILE_UNKNOWN */
  uploadedFile(id: string, path: string): Promise<AsyncIterable<Uint8Array>>;
  /**
   * Imports an unfinished task's line, paused. Each upload's `destination` is its SHA-256.
   * @throws TASK_GONE, or FILE_UNKNOWN with the `missing` hashes
   */
  importUnfinished(line: string, uploads: readonly UploadFile[]): Promise<ImportedTask>;
  /** Streams new events. `types` is a comma-separated list of names, or undefined for all. */
  events(types: string | undefined, signal: AbortSignal): AsyncGenerator<EventView>;
  taskTypes(): Promise<readonly TaskTypeView[]>;
  taskType(name: string): Promise<TaskTypeView>;
  workers(): Promise<readonly WorkerView[]>;
  addWorkers(workers: NewWorkers): Promise<readonly WorkerView[]>;
  /** Adds workers that exist only while the connection is open. */
  attachWorkers(workers: NewWorkers, signal: AbortSignal): Promise<AttachedWorkers>;
  worker(id: string): Promise<WorkerView>;
  changeWorker(id: string, change: "pause" | "resume" | "restart"): Promise<WorkerView>;
  removeWorker(id: string): Promise<{ readonly id: string }>;
  /** Closes all connections, which fails any pending calls. */
  close(): void;
}

/** @throws COMMAND_INVALID for a bad address or context, CONFIG_INVALID for a bad contexts file */
export function createClient(options: ClientOptions = {}): Client {
  const http = createTransport(options);
  const api = apiOf(http);
  const { run, close } = createLongCalls(http);
  const longPoll = createLongPoll(api, options.timeoutMs);
  return {
    get url() {
      return http.url;
    },
    urls: http.urls,
    submitAll: (tasks) => submitTasks(http, tasks),
    ...taskRequests(http),
    ...groupRequests(http),
    ...logRequests(http),
    ...blobRequests(http),
    ...resultRequests(http),
    ...streamRequests(http, options.onSilence),
    ...backupRequests(http),
    ...exportImportRequests(http),
    events: (types, signal) => followEvents(http, types, signal),
    taskTypes: () => api("GET /task_type/"),
    taskType: (name) => api("GET /task_type/:name", { name }),
    workers: () => api("GET /worker/"),
    addWorkers: (workers) => api("POST /worker/", {}, workers),
    attachWorkers: (workers, signal) => attachWorkers(http, workers, signal),
    worker: (id) => api("GET /worker/:id", { id }),
    changeWorker: (id, change) => api(`PUT /worker/:id/${change}`, { id }),
    removeWorker: (id) => api("DELETE /worker/:id", { id }),
    ...nodeRequests(http),
    ...accessRequests(http),
    ...secretRequests(http),
    ...poolRequests(http),
    ...channelRequests(http),
    ...hookRequests(http),
    ...scheduleRequests(http),
    ...typeRequests(http),
    ...uploadRequests(run),
    ...dataRequests(http, run),
    ...longRequests(run, { longPoll }),
    longPoll,
    close,
  };
}

/** The larger parts are loaded on first use, because every command creates a client. */
function longRequests(run: LongCall, waits: Pick<WaitSource, "longPoll">) {
  return {
    wait: (id, given = {}) =>
      run(given, (http, options) => pollTask({ ...taskRequests(http), ...waits }, id, options)),
    follow: (id, onOutput, given = {}) =>
      run(given, async (http, options) => {
        const { followOutput } = await import("./follow/follow.ts");
        return followOutput({ ...sourceOf(http), ...waits }, id, onOutput, options);
      }),
    download: (id, directory, given = {}) =>
      run(given, async (http, options) => {
        const { downloadTask } = await import("./files/download.ts");
        return downloadTask(sourceOf(http), id, directory, options);
      }),
  } satisfies Partial<Client>;
}

function sourceOf(http: Http) {
  return {
    ...taskRequests(http),
    ...groupRequests(http),
    ...logRequests(http),
    ...resultRequests(http),
  };
}

function taskRequests(http: Http) {
  const api = apiOf(http);
  /** Stopping a process can take as long as its task type allows. */
  const change = (action: "cancel" | "retry", id: string, isForced = false) =>
    api(`PUT /task/:id/${action}`, { id, force: isForced || undefined }, undefined, noTimeout);
  const setPaused = (action: "pause" | "resume", id: string) =>
    api(`PUT /task/:id/${action}`, { id }, undefined, noTimeout);
  return {
    tasks: (query) => api("GET /task/", query),
    briefTasks: (query) =>
      api("GET /task/", query, undefined, { headers: { prefer: "return=minimal" } }),
    countTasks: ({ count: _count, ...query }) => api("GET /task/?count=true", query),
    sizes: (query) => api("GET /sizes", query, undefined, noTimeout),
    task: (id) => api("GET /task/:id", { id }),
    why: (id) => api("GET /task/:id/why", { id }),
    removeTask: (id, force) =>
      api("DELETE /task/:id", { id, force: force || undefined }, undefined, noTimeout),
    cancelTask: (id, isForced) => change("cancel", id, isForced),
    pauseTask: (id) => setPaused("pause", id),
    resumeTask: (id) => setPaused("resume", id),
    retryTask: (id, isForced) =>
      change("retry", id, isForced).catch((error) => {
        throw perhapsTaken(error);
      }),
    saveCheckpoint(id, checkpoint) {
      // The node is silent while it copies the files.
      const timeout = checkpoint.files && noTimeout;
      return api("PUT /task/:id/checkpoint", { id }, checkpoint, timeout);
    },
    tellProgress: (id, progress) => api("PUT /task/:id/progress", { id }, progress),
  } satisfies Partial<Client>;
}

function groupRequests(http: Http) {
  const api = apiOf(http);
  return {
    steps: (id) => api("GET /task/:id/steps", { id }),
    members: (id, query) => api("GET /task/:id/members", { ...query, id }),
    ranking: (id, query) => api("GET /task/:id/ranking", { ...query, id }, undefined, noTimeout),
    items: (id, options) => listItems(http, id, options?.logs),
    teardownTask: (id) => api("PUT /task/:id/cancel", { id, teardown: true }, undefined, noTimeout),
    answerStep: (id, answer, step) =>
      api(`PUT /task/:id/${answer}`, { id, step }, undefined, noTimeout),
  } satisfies Partial<Client>;
}

function logRequests(http: Http) {
  return {
    followLog: (id, options) => followLog(watchingTailOnly(http, options.onTailOnly), id, options),
    logLines: (id, options) => logLines(watchingTailOnly(http, options.onTailOnly), id, options),
    readOutput: (id, options) =>
      readOutput(watchingTailOnly(http, options.onTailOnly), id, options),
    logLosses: (id, attempt) => apiOf(http)("GET /task/:id/log/losses", { id, attempt }),
    logOrder: (id, attempt) => apiOf(http)("GET /task/:id/log/order", { id, attempt }),
    readLog: (id, stream, attempt, onTailOnly) =>
      readRawLog(watchingTailOnly(http, onTailOnly), { id, stream, attempt }),
  } satisfies Partial<Client>;
}
