import type { NodeView } from "../membership/node-view.ts";
import type { PoolTaskView } from "../pool/view.ts";
import type { TaskView } from "../task/task-view.ts";
import type { QueuePlace } from "./fair-share.ts";

/** Explains why one node is not running a task. */
export interface NodeWhy {
  /** The node's name. */
  readonly node: string;
  readonly state: NodeView["state"];
  /** Present if it has the setting `sleeps`. */
  readonly sleeps?: true;
  /** RFC 3339. */
  readonly lastSeenAt: string;
  /** A phrase such as `lacks gpu` or `both slots are busy`; empty if nothing blocks the task. */
  readonly reason: string;
}

/** The large files of a claimed task, on their way to its node. */
export interface Transfer {
  readonly receivedBytes: number;
  readonly totalBytes: number;
}

/** A task that has to end before another one fits. Times are in RFC 3339. */
export interface Blocker {
  readonly id: string;
  /** The task's or its group's. */
  readonly name: string | null;
  readonly type: string;
  readonly owner: string;
  readonly startedAt: string | null;
  /** When it times out or must make way; null before its start, or without a time limit. */
  readonly deadline: string | null;
}

export interface KeptRoomView {
  /** The id of the task, of its gang, or of a group's member. */
  readonly task: string;
  readonly nodes: readonly { readonly node: string; readonly blockers: readonly Blocker[] }[];
  /**
   * The latest start in RFC 3339, unless another task goes ahead, a timeout is extended or another
   * node is chosen. Null if no bound is known.
   */
  readonly startsBy: string | null;
}

/** A node on which the task fits, but which keeps that room for another. */
export interface KeptForOther {
  readonly node: string;
  /** The id of the other task; null if the caller cannot see it. */
  readonly task: string | null;
  /** A timeout in seconds with which this task could use the room. */
  readonly timeout: number | null;
  /** Whether it could do so as a preemptible task. */
  readonly preemptible: boolean;
}

/** Explains a task's state from the point of view of the node that handles the request. */
export interface Why {
  readonly task: TaskView;
  /** One phrase that covers all nodes; empty if there is nothing to explain. */
  readonly summary: string;
  readonly nodes: readonly NodeWhy[];
  /** The tasks that hold the permits that it waits for. Absent if there are none. */
  readonly holders?: readonly PoolTaskView[];
  /** Present while the task, or the next member of a group, waits for a slot or a permit. */
  readonly queue?: QueuePlace;
  /** Present while nodes keep room for the task, and other tasks are in its way. */
  readonly keptRoom?: KeptRoomView;
  /** Absent if there are none. */
  readonly keptForOthers?: readonly KeptForOther[];
  /** Present while the task's node fetches its large files. */
  readonly transfer?: Transfer;
  /** The subset of its tags with which the task could run; null if tags are not the problem. */
  readonly tagsToRun: readonly string[] | null;
}
