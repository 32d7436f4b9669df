import type { LogStream } from "../../core/task/results.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { WorkerView } from "../../core/worker.ts";

/** A task that an external worker is to run, with all that it needs for that. */
export interface Assignment {
  readonly task: TaskView;
  /** What a worker of the node would run: program and arguments. */
  readonly argv: readonly string[];
  /** The task's variables and Blanket's own, nothing masked; none of the node's. */
  readonly environment: Readonly<Record<string, string>>;
  /** The worker has to call again within so many seconds. */
  readonly lease: number;
}

/** How a worker says that an attempt ended. */
export interface ToldEnd {
  /** Absent: it failed, and there is no code to tell. */
  readonly exitCode?: number;
  readonly note?: string;
}

/**
 * What workers ask that are no part of a node: programs in any language, which ask for tasks and
 * run them themselves. The node that they registered with owns what they run. Each call about a
 * task names its attempt, and is refused with TRANSITION_ILLEGAL once that is over.
 */
export interface ExternalControl {
  /**
   * Adds workers to this node. One that is silent for `leaseMs` is gone, and what it ran is lost.
   * @throws QUEUE_FULL, STORE_UNAVAILABLE
   */
  addExternalWorkers(
    tags: readonly string[],
    count: number,
    leaseMs: number,
  ): Promise<readonly WorkerView[]>;
  /**
   * A task for the worker; undefined where there was none before `signal` aborted. One that it was
   * given and has not begun is given again.
   * @throws WORKER_UNKNOWN, ID_AMBIGUOUS, TRANSITION_ILLEGAL while it runs another one, or where
   * another node has it
   */
  claimTask(workerId: string, signal: AbortSignal): Promise<Assignment | undefined>;
  /**
   * Resolves once it is on disk that the worker begins: before, it must not. Asked again, it only
   * says that the worker lives. @throws TRANSITION_ILLEGAL also where the task has to end
   */
  runTask(idOrPrefix: string, attempt: number): Promise<TaskView>;
  /** Resolves once the end is stored; saying it twice is no harm. @throws TASK_UNDECIDED */
  finishTask(idOrPrefix: string, attempt: number, end: ToldEnd): Promise<TaskView>;
  /** Adds to one of the task's logs. */
  addToLog(
    idOrPrefix: string,
    attempt: number,
    stream: LogStream,
    bytes: Uint8Array,
  ): Promise<void>;
  /** Puts a file among the task's results. @throws UPLOAD_TOO_LARGE, FILE_UNKNOWN */
  addResult(
    idOrPrefix: string,
    attempt: number,
    path: string,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void>;
}
