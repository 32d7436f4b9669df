import { shortIdDigits } from "../../../core/ids.ts";
import { taskName } from "../../../present/task-name.ts";
import { link } from "../../api/urls.ts";
import { onTask, useQuery } from "../../api/use-query.ts";
import { isRestricted } from "../../app/caller.ts";
import { StateBadge } from "../../ui/badge.tsx";

export function NodeLink({ name }: { readonly name: string }) {
  return isRestricted() ? <>{name}</> : <a href={link("nodes", name)}>{name}</a>;
}

export function PoolLink({ name }: { readonly name: string }) {
  return isRestricted() ? <>{name}</> : <a href={link("pools", name)}>{name}</a>;
}

export function ScheduleLink({ name }: { readonly name: string }) {
  return isRestricted() ? <>{name}</> : <a href={link("schedules", name)}>{name}</a>;
}

/** Shows the name if the schedule has no title, or was deleted. */
export function TitledScheduleLink({ name }: { readonly name: string }) {
  const params = isRestricted() ? undefined : { name };
  const title = useQuery("GET /schedule/:name", params, { everyMs: Infinity }).data?.title;
  if (title === undefined) return <ScheduleLink name={name} />;
  return (
    <a href={link("schedules", name)} title={name}>
      {title}
    </a>
  );
}

/** Another task, with its live state. */
export function TaskLink({ id }: { readonly id: string }) {
  const query = useQuery("GET /task/:id", { id }, { on: onTask(id), everyMs: 30_000 });
  const task = query.error === undefined ? query.data : undefined;
  return (
    <span class="task-link">
      {task && <StateBadge state={task.state} />}
      <a class="truncate" href={link("tasks", id)}>
        {task ? taskName(task) : id.slice(0, shortIdDigits)}
      </a>
      {query.error && <span class="muted">not available</span>}
    </span>
  );
}
