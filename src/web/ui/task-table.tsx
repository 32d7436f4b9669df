import { describeCounts } from "../../core/group/counts.ts";
import { failureReason } from "../../core/stats/failures.ts";
import { hasFailed } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { taskName } from "../../present/task-name.ts";
import { link } from "../api/urls.ts";
import { GroupMeter, StateBadge } from "./badge.tsx";
import { Elapsed, RelativeTime } from "./time.tsx";

import "./task-table.css";

interface TaskTableProps {
  readonly tasks: readonly TaskView[];
  /** Leaves out the node column, on the page of a node. */
  readonly hidesNode?: boolean;
}

/** A short list of tasks, for a flush card. The task list has its own virtualised rows. */
export function TaskTable({ tasks, hidesNode }: TaskTableProps) {
  return (
    <table class="table task-table">
      <thead>
        <tr>
          <th>State</th>
          <th>Task</th>
          {!hidesNode && <th class="wide-only">Node</th>}
          <th class="number wide-only">Ran</th>
          <th class="number">Created</th>
        </tr>
      </thead>
      <tbody>
        {tasks.map((task) => (
          <tr key={task.id}>
            <td>
              <StateBadge state={task.state} />
            </td>
            <td class="task-table-name">
              <TaskSummary task={task} />
            </td>
            {!hidesNode && <td class="muted wide-only">{task.node || "–"}</td>}
            <td class="number muted wide-only">
              <Elapsed of={task} />
            </td>
            <td class="number muted">
              <RelativeTime at={task.createdAt} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** One line: a link to the task, followed by its progress or the reason for its state. */
export function TaskSummary(props: { readonly task: TaskView; readonly tabIndex?: number }) {
  const { task, tabIndex } = props;
  const name = task.name || task.parent === null ? taskName(task) : memberName(task);
  const note = noteOf(task);
  return (
    <span class="task-summary">
      <a class="truncate" href={link("tasks", task.id)} title={name} tabIndex={tabIndex}>
        {name}
      </a>
      {task.group && <GroupMeter counts={task.group} />}
      {note && (
        <span class="muted truncate wide-only" title={note}>
          {note}
        </span>
      )}
    </span>
  );
}

function memberName(task: TaskView): string {
  const item = task.item?.replace(/^\d+$/, "item $&");
  return [task.step, item].filter(Boolean).join(" ") || taskName(task);
}

function noteOf(task: TaskView): string {
  if (task.group) return describeCounts(task.group);
  if (hasFailed(task.state)) return failureReason(task);
  if (task.state === "SUCCESS") return "";
  if (task.state !== "RUNNING") return task.reason ?? "";
  return [task.progress > 0 && `${task.progress}%`, task.progressNote].filter(Boolean).join(" ");
}
