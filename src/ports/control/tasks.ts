import type { Changer } from "../../core/access/owner.ts";
import type { Ranking, RankingView } from "../../core/group/results.ts";
import type {
  MembersQuery,
  MembersView,
  RetryOptions,
  StepRetryView,
  StepView,
} from "../../core/group/view.ts";
import type { TaskId } from "../../core/ids.ts";
import type { Why } from "../../core/placement/explanation.ts";
import type { Revisions } from "../../core/register/revision.ts";
import type { Listed } from "../../core/task/brief.ts";
import type { TaskEdit } from "../../core/task/edit.ts";
import type { TaskFilter, TaskPage } from "../../core/task/filter.ts";
import type { SizesView } from "../../core/task/sizes.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { ResultNode } from "../files.ts";

/**
 * Reads and changes existing tasks. A change throws TASK_CHANGED if the task is at none of
 * `revisions` when the change is decided.
 */
export interface TaskControl {
  /** With `isBrief`, a task may lack the fields that a reader of its results does not need. */
  list<IsBrief extends boolean = false>(
    filter: TaskFilter,
    page: TaskPage,
    isBrief?: IsBrief,
  ): Promise<readonly Listed<IsBrief>[]>;
  count(filter: TaskFilter): Promise<number>;
  sizes(filter: TaskFilter): Promise<SizesView>;
  /** @throws TASK_UNKNOWN, ID_AMBIGUOUS, RECORD_DAMAGED */
  find(idOrPrefix: string): Promise<TaskView>;
  /** Resolves with the task once it reaches a final state or `signal` aborts. */
  wait(id: TaskId, signal: AbortSignal): Promise<TaskView>;
  /**
   * Explains, for each node, why the task is not running there.
   * @throws TASK_UNKNOWN, ID_AMBIGUOUS, RECORD_DAMAGED
   */
  why(idOrPrefix: string): Promise<Why>;
  /**
   * The steps of a workflow run, each after those that it needs. Empty for any other task.
   * @throws TASK_UNKNOWN, ID_AMBIGUOUS, RECORD_DAMAGED, NODE_AWAY
   */
  steps(idOrPrefix: string): Promise<readonly StepView[]>;
  /**
   * The members of an array or array step. Empty for a task that is not a group.
   * @throws the errors of `steps`, and QUERY_INVALID if `step` does not name an array
   */
  members(idOrPrefix: string, query: MembersQuery): Promise<MembersView>;
  /**
   * Sorts the current members of a group that match `filter`. Any other task has none.
   * @throws the errors of `steps`
   */
  ranking(idOrPrefix: string, filter: TaskFilter, ranking: Ranking): Promise<RankingView>;
  /**
   * Resolves once the cancel is decided and the task's processes have exited. If the owner is
   * unreachable, the task is returned as HELD and is stopped when the owner returns. With
   * `isForced` it becomes LOST at once, although its command may still be running.
   * @throws TRANSITION_ILLEGAL
   */
  cancel(idOrPrefix: string, isForced?: boolean, revisions?: Revisions): Promise<TaskView>;
  /**
   * Like `cancel`, but a workflow run still runs its `always` steps, and is returned before they
   * do.
   * @throws TRANSITION_ILLEGAL, FEATURE_UNSUPPORTED
   */
  teardown(idOrPrefix: string, revisions?: Revisions): Promise<TaskView>;
  /**
   * Approves or rejects a step of a run, or of a run nested in it, and returns the run that has it.
   * `step` may be left out if only one waits. @throws TRANSITION_ILLEGAL
   */
  answer(
    idOrPrefix: string,
    answer: { readonly step?: string; readonly isApproved: boolean; readonly by: string },
  ): Promise<TaskView>;
  /**
   * Cancels the task if necessary, hides it from listings and deletes its results. Requires
   * `isForced` if the task's owner or a quorum of its voters is unreachable.
   * @throws TRANSITION_ILLEGAL with the name of the unreachable node
   */
  remove(idOrPrefix: string, isForced?: boolean, revisions?: Revisions): Promise<TaskView>;
  /**
   * Edits a task that has not been claimed. If `revisions` is given, the task's current revision
   * must be one of them.
   * @throws TRANSITION_ILLEGAL if the task has been claimed, with the owner and the time
   * @throws TASK_CHANGED if the revision does not match
   * @throws FILE_UNKNOWN, UPLOAD_INVALID, UPLOAD_TOO_LARGE, and the validation errors of `submit`
   */
  edit(
    idOrPrefix: string,
    edit: TaskEdit,
    revisions?: readonly number[],
    by?: string,
    changer?: Changer,
  ): Promise<TaskView>;
  /** A file that was uploaded with the task. @throws TASK_UNKNOWN, FILE_UNKNOWN, NODE_AWAY */
  taskFile(idOrPrefix: string, path: string): Promise<Extract<ResultNode, { kind: "file" }>>;
  /** A tar.gz of all of its uploads. @throws FILES_GONE, FILE_UNKNOWN, NODE_AWAY */
  taskInputs(
    idOrPrefix: string,
  ): Promise<{ readonly id: TaskId; readonly bytes: AsyncIterable<Uint8Array> }>;
  /** @throws TRANSITION_ILLEGAL unless the task is open and not paused */
  pause(idOrPrefix: string, revisions?: Revisions): Promise<TaskView>;
  /** @throws TRANSITION_ILLEGAL unless the task is paused */
  resume(idOrPrefix: string, revisions?: Revisions): Promise<TaskView>;
  /**
   * Creates a copy of an ended task. With `isForced` it also accepts a HELD task, and gives that
   * task up. This is the only way for work that is not declared `rerun` to run twice. A group that
   * has started is reopened instead, and only then are there `steps`. A dry run returns the
   * original.
   * @throws TRANSITION_ILLEGAL
   * @throws NODE_AWAY if no reachable node has the task's files
   */
  retry(
    idOrPrefix: string,
    submittedBy: string,
    isForced?: boolean,
    revisions?: Revisions,
    options?: RetryOptions,
  ): Promise<TaskView & { readonly steps: readonly StepRetryView[] }>;
  /**
   * Sets the task's progress (0 to 100), which is kept in memory only. If `attempt` is given, it
   * must be the running attempt, and the call also counts as an external worker's heartbeat.
   * @throws TRANSITION_ILLEGAL unless the task is running
   */
  progress(
    idOrPrefix: string,
    percent: number,
    note: string | null,
    attempt?: number,
  ): Promise<TaskView>;
  /**
   * Saves a string, files of the task's directory or both for later attempts, and resolves once a
   * quorum has them on disk. If `attempt` is given, it must be the running attempt.
   * @throws TRANSITION_ILLEGAL unless the task is running
   * @throws TASK_UNDECIDED, NODE_AWAY
   */
  checkpoint(
    idOrPrefix: string,
    text: string | undefined,
    attempt?: number,
    files?: readonly string[],
  ): Promise<TaskView>;
}
