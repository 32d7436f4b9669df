import type { NodeView } from "../membership/node-view.ts";
import type { TaskView } from "../task/task-view.ts";

/** Why one node does not run a task. */
export interface NodeWhy {
  /** Its name. */
  readonly node: string;
  readonly state: NodeView["state"];
  /** RFC 3339. */
  readonly lastSeenAt: string;
  /** A phrase: `lacks gpu`, `both slots are busy`; empty where nothing is in the way. */
  readonly reason: string;
}

/** Why a task is where it is, as the node that is asked sees it. */
export interface Why {
  readonly task: TaskView;
  /** A phrase for all nodes together; empty where there is nothing to explain. */
  readonly summary: string;
  readonly nodes: readonly NodeWhy[];
  /** Those of its tags with which it could run; null where its tags are not in the way. */
  readonly tagsToRun: readonly string[] | null;
}
