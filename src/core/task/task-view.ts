import type { Person } from "../access/owner.ts";
import type { TaskCause } from "../causes.ts";
import type { JobStatus } from "../driver/job.ts";
import type { ActionView } from "../record/actions.ts";
import type { DeliveryState } from "../record/receipt.ts";
import type { Usage } from "../resources/usage.ts";
import type { ListedUpload } from "../spec/file-reference.ts";
import type { UserFieldsView } from "../spec/user-fields.ts";
import type { CommitView } from "./commits.ts";
import type { DeletionView } from "./deletions.ts";
import type { GroupFieldsView } from "./group-view.ts";
import type { TaskState } from "./state.ts";

export interface AttemptView {
  readonly attempt: number;
  readonly node: string;
  readonly workerId: string;
  readonly pid: number;
  readonly startedAt: string;
  readonly finishedAt: string | null;
  readonly exitCode: number | null;
  readonly signal: string | null;
  readonly usage: Usage | null;
  readonly reason: string | null;
  /** The code for `reason`. Later releases may add values. */
  readonly cause: TaskCause | null;
}

/** The task that cleans up after an attempt. */
export interface CleanupView {
  readonly attempt: number;
  readonly id: string;
  readonly state: TaskState;
}

/** A node that has the logs and results of a task's newest attempt. */
export interface CopyView {
  readonly node: string;
  /** `tail` is only the end of the log. */
  readonly holds: "all" | "tail";
}

/** A message and its delivery, as the REST API returns them. */
export interface NotificationView {
  readonly id: string;
  readonly event: string;
  readonly channel: string;
  /** Set if it goes to this person, and not to the channel's fixed addresses. */
  readonly account?: string;
  readonly state: DeliveryState | "withheld";
  /** When and on which node it reached that state; null before the first try. */
  readonly at: string | null;
  readonly node: string | null;
  readonly error: string | null;
  /** Set while it waits because its channel is paused. */
  readonly pausedUntil?: string;
  /** The id of the summary that was sent in its place. */
  readonly summary: string | null;
}

/**
 * A task as the REST API returns it. Fields from the original Blanket keep its empty values (0 and
 * ""); newer fields are null when unset. `…Ts` fields are unix seconds and `…At` are RFC 3339.
 */
export interface TaskView extends UserFieldsView, GroupFieldsView, Person {
  readonly id: string;
  readonly type: string;
  readonly state: TaskState;
  readonly reason: string | null;
  /** The code for `reason`. Later releases may add values. */
  readonly cause: TaskCause | null;
  readonly progress: number;
  readonly progressNote: string | null;
  /** The last checkpoint that an attempt saved for later attempts. */
  readonly checkpoint: string | null;
  /** The packed size of the files in that checkpoint; null if it has none. */
  readonly checkpointBytes: number | null;
  /** The cleanups of its attempts, oldest first. */
  readonly cleanups: readonly CleanupView[];
  /** Set if the task is itself the cleanup of an attempt. */
  readonly cleanupOf: { readonly id: string; readonly attempt: number } | null;
  readonly tags: readonly string[];
  /** Features that a node must support to run the task. */
  readonly requires: readonly string[];
  /** The merged environment. Values are masked if their names look like secrets. */
  readonly defaultEnv: Readonly<Record<string, string>>;
  /** What the driver has reported about the current attempt. */
  readonly job: (Omit<JobStatus, "wallSeconds"> & { readonly wallTime?: number }) | null;
  readonly pid: number;
  readonly workerId: string;
  readonly node: string | null;
  /** The task's directory on `node`. Empty if it does not exist yet or its path is unknown. */
  readonly resultDir: string;
  /** Includes `node` for as long as it has the files. Null until an attempt has been claimed. */
  readonly copies: readonly CopyView[] | null;
  /** What nodes have deleted to free space. Absent if that is nothing. */
  readonly deletions?: readonly DeletionView[];
  readonly typeDigest: string;
  readonly key: string | null;
  readonly attempt: number;
  readonly attempts: readonly AttemptView[];
  readonly exitCode: number | null;
  readonly signal: string | null;
  /** The cards of its last attempt, as in `CUDA_VISIBLE_DEVICES`. */
  readonly gpus?: readonly string[];
  /** The longest timeout that it can have without an admin, in seconds. */
  readonly timeoutMax?: number;
  /** When the wall time of the temporary node that runs it will stop it. */
  readonly nodeClosesAt?: string;
  /** This node could not read its file, so `timeout`, `environment` and `image` may be wrong. */
  readonly isFileUnread?: true;
  /** `HOST:PORT` for each of its ports, while it runs. */
  readonly addresses: Readonly<Record<string, string>>;
  /** Of the last attempt, once it has ended. */
  readonly usage: Usage | null;
  readonly files: readonly ListedUpload[];
  /** It runs with the environment that `run --here --detach` sent. */
  readonly hasSealedEnvironment?: true;
  /** The Git commits that its files came from. */
  readonly commits?: readonly CommitView[];
  /** The names of the secrets that its submitter passed. */
  readonly secretNames?: readonly string[];
  readonly voters: readonly string[];
  readonly submittedBy: string;
  readonly owner: string;
  /** It is another person's, so all fields but those that explain the queue are empty. */
  readonly private?: true;
  readonly actions: readonly ActionView[];
  /** The other owners who have edited or retried it. A final `*` stands for more. */
  readonly editors?: readonly string[];
  /** For a run of a schedule: its name, and the time of the tick. */
  readonly schedule: string | null;
  readonly scheduledAt: string | null;
  /** The schedule now has a different task from the one that this run was made from. */
  readonly scheduleChanged?: true;
  /** Each `NAME@VERSION` whose copy on its node was damaged while it could have read that. */
  readonly damagedData?: readonly string[];
  /** The messages that the task has caused so far. */
  readonly notifications: readonly NotificationView[];
  readonly retryOf: string | null;
  /** The newest manual retry of this task that the cluster still has. */
  readonly retriedBy: string | null;
  /** Absent until the task, and any group that it belongs to, has ended. */
  readonly kept?: KeptView;
  /** In a folded list: how many earlier successes of its schedule this run stands for. */
  readonly foldedRuns?: number;
  /** Counts edits, pauses and resumes. */
  readonly revision: number;
  readonly createdTs: number;
  readonly createdAt: string;
  readonly startedTs: number;
  readonly startedAt: string | null;
  readonly finishedTs: number;
  readonly finishedAt: string | null;
  readonly lastUpdatedTs: number;
  readonly lastUpdatedAt: string;
}

/** How long an ended task and its files are kept. */
export interface KeptView {
  /**
   * - `removal`: until someone removes it
   * - `period`: until the date
   * - `last-runs`: as long as it is one of the last runs of its schedule
   * - `run-limit`: until the date, or until its schedule has too many newer runs
   */
  readonly rule: "removal" | "period" | "last-runs" | "run-limit";
  /** Null if no date is known. */
  readonly until: string | null;
  readonly isArchived?: true;
}
