// What a reader of many members' results needs to know of each. A whole view is ten times as long.

import type { TaskView } from "./task-view.ts";

type Place = "id" | "parent" | "step" | "index" | "item" | "node" | "createdAt" | "retryOf";

/** A task that has started, and is neither a group nor a pack. */
export interface BriefView extends Pick<
  TaskView,
  Place | "state" | "attempt" | "outputs" | "result"
> {
  readonly startedAt: string;
  readonly group: null;
  readonly pack?: undefined;
  readonly private?: undefined;
}

export type Briefly = TaskView | BriefView;

/** Any other task stays whole, because its reader must look into it or explain it. */
export function briefly(task: TaskView): Briefly {
  const { startedAt, group } = task;
  if (startedAt === null || group !== null || task.pack || task.private) return task;
  return {
    id: task.id,
    state: task.state,
    parent: task.parent,
    step: task.step,
    index: task.index,
    item: task.item,
    node: task.node,
    attempt: task.attempt,
    retryOf: task.retryOf,
    outputs: task.outputs,
    result: task.result,
    createdAt: task.createdAt,
    startedAt,
    group,
  };
}

export function isWhole(task: Briefly): task is TaskView {
  return "attempts" in task;
}
