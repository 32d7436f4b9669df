import type { GroupFieldsView } from "../core/group/view.ts";
import type { TaskView } from "../core/task/task-view.ts";

const ungrouped: GroupFieldsView = {
  group: null,
  parent: null,
  step: null,
  index: null,
  item: null,
  after: [],
  result: null,
};

/** Adds the fields that a node without groups does not send. */
export function withGroupFields(task: TaskView): TaskView {
  return Object.hasOwn(task, "group") ? task : { ...task, ...ungrouped };
}
