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
  /** Present while the task's node fetches its large files. */
  readonly transfer?: Transfer;
  /** The subset of its tags with which the task could run; null if tags are not the problem. */
  readonly tagsToRun: readonly string[] | null;
}
