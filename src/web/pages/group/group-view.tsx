import type { TaskView } from "../../../core/task/task-view.ts";
import { GroupMeter } from "../../ui/badge.tsx";

/** The views of a group. The first is the default. */
export function groupTabs({ group }: TaskView): readonly { id: string; label: string }[] {
  if (group === null) return [];
  if (group.kind === "array") return [{ id: "members", label: "Members" }];
  return [
    { id: "graph", label: "Graph" },
    { id: "gantt", label: "Gantt chart" },
  ];
}

export function GroupView({ task }: { readonly task: TaskView; readonly tab: string }) {
  return task.group && <GroupMeter counts={task.group} />;
}
