import type { NodeId, TaskId } from "../ids.ts";

/**
 * When a task or step runs, once all that it waits for has ended: if all of it succeeded, if some
 * of it failed, or in any case.
 */
export type Condition = "success" | "failure" | "always";

/** A dependency as a user submits it. `task` is an id, or a unique prefix, name or key. */
export type DependencyRequest = { readonly task: string; readonly on: Condition };

export type Dependency = {
  readonly id: TaskId;
  /** The task's number. It finds the tombstone, and tells the task from its key's next one. */
  readonly origin: NodeId;
  readonly boot: number;
  readonly seq: number;
  readonly on: Condition;
  /** Its outputs go to `inputs/NAME/`, and its results become the variables `NAME_…`. */
  readonly name: string;
  /** How it ended, as decided in the dependent's register. Absent until then. */
  readonly ended?: "success" | "failure" | "other";
};
