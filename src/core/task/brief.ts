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

/** A task in a list that was asked for briefly, or not. */
export type Listed<IsBrief extends boolean> = TaskView | (IsBrief extends true ? BriefView : never);

export function isWhole(task: Briefly): task is TaskView {
  return "attempts" in task;
}
