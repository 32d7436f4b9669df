import type { TaskId } from "../../core/ids.ts";
import type { Why } from "../../core/placement/explanation.ts";
import type { TaskEdit } from "../../core/task/edit.ts";
import type { TaskFilter, TaskPage } from "../../core/task/filter.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { ResultNode } from "../files.ts";

/** Reads and changes existing tasks. */
export interface TaskControl {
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
}
