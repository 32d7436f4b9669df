import type { ComponentChildren } from "preact";
import { useLocation } from "preact-iso";
import { useMemo } from "preact/hooks";

import { taskName } from "../../../present/task-name.ts";
import { link, withQuery } from "../../api/urls.ts";
import { Badge, StateBadge } from "../../ui/badge.tsx";
import { Icon } from "../../ui/icon.tsx";
import { TaskSummary } from "../../ui/task-table.tsx";
import { Elapsed, RelativeTime } from "../../ui/time.tsx";
import type { Listed } from "./row-window.ts";

interface LineProps {
  readonly line: number;
  readonly isCurrent: boolean;
}

interface TaskRowProps extends LineProps {
  readonly task: Listed;
  readonly isMember: boolean;
  /** Undefined if the row cannot be selected. */
  readonly isSelected: boolean | undefined;
  /** Undefined if the row cannot be unfolded. */
  readonly isOpen: boolean | undefined;
  /** Undefined while all matching tasks are selected, which allows no exceptions. */
  readonly onSelect: ((isRange: boolean) => void) | undefined;
  readonly onFold: () => void;
}

export function TaskRow(props: TaskRowProps) {
  const { task, line, isCurrent, isMember, isSelected, isOpen, onSelect, onFold } = props;
  const { route } = useLocation();
  // Scrolling renders every row again, and Preact skips the elements that it has seen before.
  const { name, summary, details } = useMemo(
    () => ({
      name: taskName(task),
      summary: <TaskSummary task={task} hidesGroup={isMember} />,
      details: <DetailCells task={task} />,
    }),
    [task, isMember],
  );
  function onClick({ target }: MouseEvent): void {
    const isOnControl = (target as Element).closest("a, button, label") !== null;
    if (!isOnControl && !task.isRemoved && getSelection()?.isCollapsed !== false)
      route(link("tasks", task.id));
  }
  return (
    <div
      role="row"
      class="tasks-row"
      aria-rowindex={line + 2}
      data-line={line}
      data-id={task.id}
      data-current={isCurrent}
      data-selected={isSelected}
      data-member={isMember}
      data-removed={task.isRemoved}
      onClick={onClick}
    >
      <span role="cell">
        {isSelected !== undefined && (
          <label class="tasks-check">
            <input
              type="checkbox"
              aria-label={`Select ${name}`}
              checked={isSelected}
              disabled={onSelect === undefined}
              onClick={(event) => onSelect?.(event.shiftKey)}
            />
          </label>
        )}
      </span>
      <StateCell task={task} />
      <span role="cell" class="tasks-name">
        {isOpen !== undefined && (
          <button
            type="button"
            class="tasks-fold"
            aria-expanded={isOpen}
            aria-label={`Members of ${name}`}
            onClick={onFold}
          >
            <Icon name="chevron" />
          </button>
        )}
        {summary}
      </span>
      {details}
    </div>
  );
}

function StateCell({ task }: { readonly task: Listed }) {
  return (
    <span role="cell">
      {task.isRemoved ? (
        <Badge tone="neutral" icon="trash">
          Removed
        </Badge>
      ) : (
        <StateBadge state={task.state} />
      )}
    </span>
  );
}

function DetailCells({ task }: { readonly task: Listed }) {
  return (
    <>
      <span role="cell" class="tasks-owner wide-only muted truncate" title={task.owner}>
        {task.owner}
      </span>
      <span role="cell" class="tasks-extra muted truncate">
        {task.type}
      </span>
      <span role="cell" class="wide-only muted truncate">
        {task.node ?? "–"}
      </span>
      <span role="cell" class="tasks-extra muted mono">
        {task.id.slice(0, 8)}
      </span>
      <span role="cell" class="wide-only muted number">
        <Elapsed of={task} />
      </span>
      <span role="cell" class="muted number">
        <RelativeTime at={task.createdAt} />
      </span>
    </>
  );
}

/** `children` is the cell above the checkboxes. */
export function HeaderRow({ children }: { readonly children: ComponentChildren }) {
  return (
    <div role="row" class="tasks-row tasks-header" aria-rowindex={1}>
      <span role="cell">{children}</span>
      <span role="columnheader">State</span>
      <span role="columnheader" class="tasks-name">
        Task
      </span>
      <span role="columnheader" class="tasks-owner wide-only">
        Owner
      </span>
      <span role="columnheader" class="tasks-extra">
        Type
      </span>
      <span role="columnheader" class="wide-only">
        Node
      </span>
      <span role="columnheader" class="tasks-extra">
        Id
      </span>
      <span role="columnheader" class="wide-only number">
        Ran
      </span>
      <span role="columnheader" class="number">
        Created
      </span>
    </div>
  );
}

/** The last line under an unfolded group. */
export function MoreRow(props: LineProps & { readonly group: string; readonly isEmpty: boolean }) {
  const { line, isCurrent, group, isEmpty } = props;
  return (
    <div
      role="row"
      class="tasks-row"
      aria-rowindex={line + 2}
      data-line={line}
      data-current={isCurrent}
      data-member
    >
      <span role="cell" class="tasks-name tasks-more">
        {isEmpty ? (
          <span class="muted truncate">No member has started</span>
        ) : (
          <a href={withQuery(link("tasks"), { parent: group })}>List all members</a>
        )}
      </span>
    </div>
  );
}

export function PendingRow({ line }: { readonly line: number }) {
  return (
    <div role="row" class="tasks-row tasks-pending" aria-rowindex={line + 2}>
      <span role="cell" aria-label="Loading" />
    </div>
  );
}
