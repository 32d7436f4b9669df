import { describeCounts } from "../../core/group/counts.ts";
import { failureReason } from "../../core/stats/failures.ts";
import { hasFailed, statedReason } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { counted } from "../../present/count.ts";
import { hasSeveralOwners } from "../../present/owners.ts";
import { taskName } from "../../present/task-name.ts";
import { link, withQuery } from "../api/urls.ts";
import { Badge, GroupMeter, StateBadge } from "./badge.tsx";
import { GroupName } from "./group-name.tsx";
import { Elapsed, RelativeTime } from "./time.tsx";

import "./task-table.css";

interface TaskTableProps {
  readonly tasks: readonly TaskView[];
  /** Leaves out the node column, on the page of a node. */
  readonly hidesNode?: boolean;
  /** Adds the short id and the exact time, for tasks that look alike. */
  readonly showsIds?: boolean;
}

const exactTime = new Intl.DateTimeFormat(undefined, {
  month: "short",
  day: "numeric",
  hour: "2-digit",
  minute: "2-digit",
  second: "2-digit",
  hourCycle: "h23",
});

/** A short list of tasks, for a flush card. The task list has its own virtualised rows. */
export function TaskTable({ tasks, hidesNode, showsIds }: TaskTableProps) {
  const showsOwner = hasSeveralOwners(tasks);
  return (
    <table class="table task-table stacked">
      <thead>
        <tr>
          <th class={showsIds ? "wide-only" : undefined}>State</th>
          <th>Task</th>
          {showsIds && <th>Id</th>}
          {showsOwner && <th class="wide-only">Owner</th>}
          {!hidesNode && <th class="wide-only">Node</th>}
          <th class="number wide-only">Ran</th>
          <th class="number">Created</th>
        </tr>
      </thead>
      <tbody>
        {tasks.map((task) => (
          <tr key={task.id}>
            <td class={showsIds ? "wide-only" : undefined}>
              <StateBadge state={task.state} />
            </td>
            <td class="task-table-name stacked-title">
              <TaskSummary task={task} />
            </td>
            {showsIds && <td class="muted mono">{task.id.slice(0, 8)}</td>}
            {showsOwner && <OwnerCell owner={task.owner} />}
            {!hidesNode && <td class="muted wide-only">{task.node || "–"}</td>}
            <td class="number muted wide-only">
              <Elapsed of={task} />
            </td>
            <td class="number muted">
              {showsIds ? (
                exactTime.format(Date.parse(task.createdAt))
              ) : (
                <RelativeTime at={task.createdAt} />
              )}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export function OwnerCell({ owner }: { readonly owner: string }) {
  return (
    <td class="muted wide-only" title={owner}>
      <span class="owner truncate">{owner}</span>
    </td>
  );
}

interface TaskSummaryProps {
  readonly task: TaskView;
  readonly tabIndex?: number;
  /** For a member that is shown under its group. */
  readonly hidesGroup?: boolean;
}

/** One line, except on a phone: a link to the task, followed by its progress or the reason for its state. */
export function TaskSummary({ task, tabIndex, hidesGroup }: TaskSummaryProps) {
  const name = task.parent === null ? taskName(task) : memberName(task);
  const note = noteOf(task);
  return (
    <span class="task-summary">
      {task.parent !== null && !hidesGroup && (
        <>
          <GroupName id={task.parent} />
          <span class="task-summary-step" aria-hidden="true">
            ›
          </span>
        </>
      )}
      <a class="truncate" href={link("tasks", task.id)} title={name} tabIndex={tabIndex}>
        {name}
      </a>
      {task.retriedBy && (
        <Badge tone="neutral" icon="retry">
          Retried
        </Badge>
      )}
      {task.foldedRuns !== undefined && (
        <a
          class="muted truncate"
          href={withQuery(link("tasks"), { schedule: task.schedule ?? "" })}
          tabIndex={tabIndex}
        >
          and {counted(task.foldedRuns, "earlier run")}
        </a>
      )}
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
  const place = [task.step, item].filter(Boolean).join(" ");
  return [place, (task.name || !place) && taskName(task)].filter(Boolean).join(": ");
}

function noteOf(task: TaskView): string {
  if (task.group) return describeCounts(task.group);
  if (hasFailed(task.state)) return failureReason(task);
  if (task.state === "SUCCESS") return "";
  if (task.state !== "RUNNING" || task.cause === "command-failed") return statedReason(task) ?? "";
  return [task.progress > 0 && `${task.progress}%`, task.progressNote].filter(Boolean).join(" ");
}
