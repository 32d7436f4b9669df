import type { LogStream } from "../../core/task/results.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { WorkerView } from "../../core/worker.ts";

/** A claimed task, with everything that an external worker needs to run it. */
export interface Assignment {
  readonly task: TaskView;
  /** The program and arguments that a local worker would run. */
  readonly argv: readonly string[];
  /** The task's and Blanket's variables, unmasked. Excludes the node's own environment. */
  readonly environment: Readonly<Record<string, string>>;
  /** The worker must call again within this many seconds. */
  readonly lease: number;
}

/** The outcome of an attempt, as reported by an external worker. */
export interface ReportedOutcome {
  /** Absent if the attempt failed without an exit code. */
  readonly exitCode?: number;
  readonly note?: string;
}

/**
 * The API for external workers: programs in any language that claim tasks and run them. The node
 * that a worker registered with owns its attempts. Each call about a task names an attempt, and
 * throws TRANSITION_ILLEGAL once that attempt has ended.
 */
export interface ExternalControl {
  /**
   * Registers workers with this node. A worker that makes no call for `leaseMs` is removed, and its
   * attempt is lost.
   * @throws QUEUE_FULL, STORE_UNAVAILABLE
   */
  addExternalWorkers(
    tags: readonly string[],
    count: number,
    leaseMs: number,
  ): Promise<readonly WorkerView[]>;
  /**
   * Waits for a task, and returns undefined if `signal` aborts first. If the worker has claimed a
   * task but not started it, returns that task again.
   * @throws WORKER_UNKNOWN, ID_AMBIGUOUS
   * @throws TRANSITION_ILLEGAL if the worker is running a task or belongs to another node
   */
  claimTask(workerId: string, signal: AbortSignal): Promise<Assignment | undefined>;
  /**
   * Records the start of the attempt on disk. The worker must not begin until this resolves.
   * Repeated calls act as heartbeats.
   * @throws TRANSITION_ILLEGAL if the attempt has ended or must stop
   */
  runTask(idOrPrefix: string, attempt: number): Promise<TaskView>;
  /** Resolves once the outcome is stored. Idempotent. @throws TASK_UNDECIDED */
  finishTask(idOrPrefix: string, attempt: number, end: ReportedOutcome): Promise<TaskView>;
  /** Appends to one of the attempt's logs. */
  addToLog(
    idOrPrefix: string,
    attempt: number,
    stream: LogStream,
    bytes: Uint8Array,
  ): Promise<void>;
  /** Stores a result file. @throws UPLOAD_TOO_LARGE, FILE_UNKNOWN */
  addResult(
    idOrPrefix: string,
    attempt: number,
    path: string,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void>;
}
