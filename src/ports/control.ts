import type { EventName, EventView } from "../core/events/event.ts";
import type { EventPosition } from "../core/events/position.ts";
import type { TaskId, WorkerId } from "../core/ids.ts";
import type { LogOrder } from "../core/log/order.ts";
import type { NodeView } from "../core/membership/node-view.ts";
import type { Why } from "../core/placement/explanation.ts";
import type { TypeEntry } from "../core/task-type/type-entry.ts";
import type { TaskEdit } from "../core/task/edit.ts";
import type { ImportedTaskBody, ExportedTask } from "../core/task/exported-task.ts";
import type { ExportFilter, TaskFilter, TaskPage } from "../core/task/filter.ts";
import type { LogStream } from "../core/task/results.ts";
import type { TaskState } from "../core/task/state.ts";
import type { Submission } from "../core/task/submission.ts";
import type { TaskView } from "../core/task/task-view.ts";
import type { WorkerView } from "../core/worker.ts";
import type { Access } from "./access.ts";
import type { ExternalControl } from "./external-control.ts";
import type { ResultFile, ResultNode, StoredBlob } from "./files.ts";
import type { NetworkStatus } from "./network.ts";
import type { RunnerStatus } from "./runner.ts";
import type { StoreStatus } from "./store.ts";

/** What became of a submission. */
export interface Submitted {
  readonly task: TaskView;
  /** False where the key had made this task before. */
  readonly created: boolean;
  readonly warnings: readonly string[];
}

/** Where a reader of a log stands: bytes of each file already seen. */
export interface LogPosition {
  readonly stdout: number;
  readonly stderr: number;
  /** Of this attempt; absent where a reader begins, with the newest. */
  readonly attempt?: number;
}

/** What a reader of a log gets, in order; `end` is the last. */
export type LogEvent =
  /** One line without its end; `position` is where a reader that has seen it goes on. */
  | {
      readonly kind: "line";
      readonly stream: LogStream;
      readonly text: string;
      readonly position: LogPosition;
    }
  /** Nothing new for a while: keeps the connection alive. */
  | { readonly kind: "idle" }
  | { readonly kind: "end"; readonly state: TaskState };

/** What attached workers live by: whoever holds them ends it, or their loss does. */
export interface WorkerHold {
  readonly signal: AbortSignal;
  abort(): void;
}

/** Which log, from where, and whether to wait for more. */
export interface LogRequest {
  readonly streams: readonly LogStream[];
  readonly from: LogPosition;
  readonly follow: boolean;
  readonly attempt?: number;
}

/** What a reader of events gets; `position` is where one that has it goes on, on any node. */
export type EventItem =
  | { readonly kind: "event"; readonly event: EventView; readonly position: EventPosition }
  /** Nothing to tell for a while: keeps connection and position alive. */
  | { readonly kind: "idle"; readonly position: EventPosition };

/** Facts of a process and its machine, read by the composition root. */
export interface HostStatus {
  readonly pid: number;
  readonly uptimeSeconds: number;
  readonly memory: { readonly rssBytes: number; readonly heapUsedBytes: number };
  readonly loopDelayMs: { readonly mean: number; readonly p99: number; readonly max: number };
  readonly load: readonly number[];
  readonly disk: { readonly freeBytes: number; readonly totalBytes: number };
  /** Files and connections that the process may have open at once; 0 where that is not known. */
  readonly openFilesMax: number;
}

/** How this node is doing, for `/ops/status/`. */
export interface NodeStatus extends HostStatus {
  readonly node: string;
  readonly ready: boolean;
  /** It has joined and does not know yet what the others know. */
  readonly syncing: boolean;
  /** Why it is not ready, or what it cannot do now. */
  readonly problems: readonly string[];
  readonly store: StoreStatus;
  readonly runner: RunnerStatus;
  readonly network: NetworkStatus;
  readonly queues: { readonly open: number; readonly waiting: number; readonly running: number };
  readonly tasks: Readonly<Partial<Record<TaskState, number>>>;
  /** What the tasks take on disk that are kept here beyond their time. */
  readonly archiveBytes: number;
  readonly peers: readonly string[];
}

/** A task type as users see it. */
export interface ClusterType extends TypeEntry {
  /** Which node holds which content. */
  readonly nodes: Readonly<Record<string, string>>;
}

/**
 * What users can ask of a node: REST is a thin coat over this, and the only way in. Ids may be a
 * unique prefix wherever a `string` id is taken. All may throw STORE_UNAVAILABLE or NODE_STOPPING.
 */
export interface Control extends Access, ExternalControl {
  /**
   * Answers once the task is on disk. A task whose key can't be decided now is HELD until it can.
   * @throws TYPE_UNKNOWN, TYPE_INVALID, VARIABLE_MISSING, ENVIRONMENT_INVALID, FIELD_INVALID,
   * SPEC_TOO_LARGE, QUEUE_FULL, KEY_REUSED
   */
  submit(submission: Submission, submittedBy: string): Promise<Submitted>;
  /** Stores an uploaded file; name it in a submission within the hour. @throws UPLOAD_TOO_LARGE */
  upload(chunks: AsyncIterable<Uint8Array>): Promise<StoredBlob>;
  list(filter: TaskFilter, page: TaskPage): Promise<readonly TaskView[]>;
  count(filter: TaskFilter): Promise<number>;
  /** @throws TASK_UNKNOWN, ID_AMBIGUOUS, RECORD_DAMAGED */
  find(idOrPrefix: string): Promise<TaskView>;
  /** Resolves once the task is in a final state, or when `signal` aborts, with what it is then. */
  wait(id: TaskId, signal: AbortSignal): Promise<TaskView>;
  /** Why it does not run, node by node. @throws TASK_UNKNOWN, ID_AMBIGUOUS, RECORD_DAMAGED */
  why(idOrPrefix: string): Promise<Why>;
  /**
   * Resolves once it is decided; for a running task after its processes are gone. One whose node is
   * away is answered HELD, and ended when that node is back; with `isForced` it is given up now,
   * LOST, whatever that node may still run.
   * @throws TRANSITION_ILLEGAL
   */
  cancel(idOrPrefix: string, isForced?: boolean): Promise<TaskView>;
  /**
   * Cancels if needed, then removes the record from listings and the results from disk. A task that
   * nothing can be decided about, or whose node is away, goes with `isForced` alone.
   * @throws TRANSITION_ILLEGAL naming the node that is away
   */
  remove(idOrPrefix: string, isForced?: boolean): Promise<TaskView>;
  /**
   * Changes what a task will run with, until it is claimed. With `revisions` only where its
   * revision is one of these.
   * @throws TRANSITION_ILLEGAL once it is claimed, saying by whom and when
   * @throws TASK_CHANGED where it has another revision
   * @throws FILE_UNKNOWN, UPLOAD_INVALID, UPLOAD_TOO_LARGE, and as `submit` for what can't be run
   */
  edit(idOrPrefix: string, edit: TaskEdit, revisions?: readonly number[]): Promise<TaskView>;
  /** A file that was uploaded with the task. @throws TASK_UNKNOWN, FILE_UNKNOWN, NODE_AWAY */
  taskFile(idOrPrefix: string, path: string): Promise<Extract<ResultNode, { kind: "file" }>>;
  /** @throws TRANSITION_ILLEGAL unless it is open and not paused / paused. */
  pause(idOrPrefix: string): Promise<TaskView>;
  resume(idOrPrefix: string): Promise<TaskView>;
  /**
   * Makes a new task like an ended one. With `isForced` also like a HELD one, which is given up:
   * the one way in which a task may run twice.
   * @throws TRANSITION_ILLEGAL, NODE_AWAY where nobody there has its files
   */
  retry(idOrPrefix: string, submittedBy: string, isForced?: boolean): Promise<TaskView>;
  /**
   * 0 to 100, with a note; kept in memory only. With `attempt` only for that one, and an external
   * worker's word that it lives. @throws TRANSITION_ILLEGAL unless it runs.
   */
  progress(
    idOrPrefix: string,
    percent: number,
    note: string | null,
    attempt?: number,
  ): Promise<TaskView>;
  /**
   * Leaves a text for later attempts; resolves once a majority of the voters has it on disk. With
   * `attempt` only for that one.
   * @throws TRANSITION_ILLEGAL unless it runs, TASK_UNDECIDED, NODE_AWAY
   */
  checkpoint(idOrPrefix: string, text: string, attempt?: number): Promise<TaskView>;

  /** @throws TASK_UNKNOWN, STREAMS_TOO_MANY */
  log(
    idOrPrefix: string,
    request: LogRequest,
    signal: AbortSignal,
  ): Promise<AsyncIterable<LogEvent>>;
  /**
   * The bytes of a log file from an offset on, with a line in the place of what was cut out of it;
   * undefined where the task has written nothing yet.
   */
  rawLog(
    idOrPrefix: string,
    stream: LogStream,
    offset: number,
    attempt?: number,
  ): Promise<ResultFile | undefined>;
  /** The order of the two logs, in bytes of what `rawLog` gives from their beginning. */
  logOrder(idOrPrefix: string, attempt?: number): Promise<LogOrder>;
  /** The last `lines` lines as text. */
  logTail(
    idOrPrefix: string,
    streams: readonly LogStream[],
    lines: number,
    attempt?: number,
  ): Promise<string>;
  /** A file or directory under the task's results. @throws TASK_UNKNOWN, FILE_UNKNOWN */
  result(idOrPrefix: string, path: string, attempt?: number): Promise<ResultNode>;
  /**
   * The task's whole directory as a tar.gz that is packed while it is read, until `signal` says
   * that nobody reads any more. @throws TASK_UNKNOWN, FILE_UNKNOWN, STREAMS_TOO_MANY
   */
  archive(idOrPrefix: string, attempt: number | undefined, signal: AbortSignal): Promise<Archive>;

  /**
   * The newest of those tasks that have left the cluster and are kept on this node; fewer once
   * `signal` aborts.
   */
  archived(
    filter: Pick<TaskFilter, "states" | "types">,
    limit: number,
    signal?: AbortSignal,
  ): Promise<readonly TaskView[]>;
  /** Tasks that have ended, oldest first, secrets included. */
  export(filter: ExportFilter): AsyncIterable<ExportedTask>;
  /**
   * Takes in an ended task with the directories of its attempts, in their order; they stay on this
   * node. One that is known here is answered as it is. @throws TASK_GONE, UPLOAD_INVALID
   */
  import(task: ImportedTaskBody, archives: AsyncIterable<PackedAttempt>): Promise<Submitted>;

  /**
   * What happens in the cluster from now on, or behind a position. That a task has ended is told at
   * least once, and what is told of one task comes in order; where anything may be missing a `gap`
   * says so. Ends when `signal` aborts. @throws STREAMS_TOO_MANY
   */
  events(
    names: ReadonlySet<EventName>,
    behind: EventPosition | undefined,
    signal: AbortSignal,
  ): Promise<AsyncIterable<EventItem>>;

  types(): Promise<readonly ClusterType[]>;
  /** @throws TYPE_NOT_FOUND */
  type(name: string): Promise<ClusterType>;

  /** Those of all nodes. */
  workers(): Promise<readonly WorkerView[]>;
  /** @throws WORKER_UNKNOWN, ID_AMBIGUOUS */
  worker(idOrPrefix: string): Promise<WorkerView>;
  /**
   * Adds `count` workers, to this node unless another is named as in {@link Control.node}.
   * @throws FIELD_INVALID, QUEUE_FULL, NODE_UNKNOWN, NODE_AWAY
   */
  addWorkers(tags: readonly string[], count: number, node?: string): Promise<readonly WorkerView[]>;
  /**
   * The same with workers that end with `hold`. Where they are lost before, because their node is,
   * it is aborted.
   */
  attachWorkers(
    tags: readonly string[],
    count: number,
    hold: WorkerHold,
    node?: string,
  ): Promise<readonly WorkerView[]>;
  /** The worker ends after the task that it runs. */
  stopWorker(idOrPrefix: string): Promise<WorkerView>;
  pauseWorker(idOrPrefix: string): Promise<WorkerView>;
  resumeWorker(idOrPrefix: string): Promise<WorkerView>;
  /** As `resumeWorker`, but one that takes tasks already is no mistake. */
  restartWorker(idOrPrefix: string): Promise<WorkerView>;
  /** Resolved prefix of a worker, for callers that keep it. */
  workerId(idOrPrefix: string): Promise<WorkerId>;

  nodes(): Promise<readonly NodeView[]>;
  /** By name, id or unique prefix of an id. @throws NODE_UNKNOWN */
  node(nameOrId: string): Promise<NodeView>;
  /**
   * Whether it takes new work; what it runs goes on.
   * @throws NODE_UNKNOWN, TRANSITION_ILLEGAL
   */
  cordon(nameOrId: string, isCordoned: boolean): Promise<NodeView>;
  /**
   * Cordons it, and readies it to go: resolves at once, while what it runs goes on to its end.
   * @throws NODE_UNKNOWN, TRANSITION_ILLEGAL
   */
  drain(nameOrId: string): Promise<NodeView>;
  /**
   * Retires its identity, which never comes back: what it ran is given up.
   * @throws NODE_UNKNOWN, TRANSITION_ILLEGAL
   */
  removeNode(nameOrId: string): Promise<NodeView>;
  /** The word that lets another machine join. */
  joinToken(): string;

  status(): NodeStatus;
  /** Effective configuration, secrets masked. */
  config(): Readonly<Record<string, unknown>>;
  version(): VersionInfo;
}

/** The directory of one attempt as a tar.gz. */
export interface PackedAttempt {
  readonly attempt: number;
  readonly bytes: AsyncIterable<Uint8Array>;
}

/** A task's directory as a tar.gz. */
export interface Archive {
  readonly id: TaskId;
  readonly bytes: AsyncIterable<Uint8Array>;
  /** About how many there are before they are zipped, where that is known. */
  readonly tarBytes: number | undefined;
}

/** What runs here, for `/version`. */
export interface VersionInfo {
  readonly version: string;
  readonly commit: string | null;
  readonly node: string;
  readonly platform: string;
}
