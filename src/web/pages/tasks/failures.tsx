import type { FailureGroup } from "../../../core/stats/failures.ts";
import { hasFailed } from "../../../core/task/state.ts";
import { useOwners } from "../../api/use-owners.ts";
import { useQuery } from "../../api/use-query.ts";
import { useToggleParameter } from "../../app/parameters.ts";
import { StateBadge } from "../../ui/badge.tsx";
import { Icon } from "../../ui/icon.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { TaskTable } from "../../ui/task-table.tsx";
import { RelativeTime } from "../../ui/time.tsx";
import { BulkAction } from "./bulk-actions.tsx";
import { tasksText } from "./bulk.ts";
import { FilterBar } from "./filter-bar.tsx";
import { changed, fieldsOf, type Filter, isOn, valueOf } from "./filter.ts";

const groupsMax = 100;
const examplesMax = 10;

/** The failed tasks that nobody has retried, grouped by type and reason. */
export function Failures({ filter }: { readonly filter: Filter }) {
  const owners = useOwners().map(({ name }) => name);
  const failures = useQuery("GET /failures", fieldsOf(filter), {
    on: (event) => "state" in event && hasFailed(event.state),
  });
  // A member is retried only with its group.
  const canRetry =
    !isOn(filter, "members") && !valueOf(filter, "parent") && !valueOf(filter, "step");
  return (
    <>
      <FilterBar owners={owners} filter={filter} />
      <div class="card flush">
        <Loaded query={failures}>
          {({ total, groups }) => {
            if (total === 0) {
              return (
                <Empty icon="check" title="No failures">
                  <p>No {filter.length > 0 && "matching "}task has failed without being retried.</p>
                </Empty>
              );
            }
            const shown = groups.slice(0, groupsMax);
            const covered = shown.reduce((sum, { ids }) => sum + ids.length, 0);
            return (
              <>
                {shown.map((group) => (
                  <Group key={keyOf(group)} group={group} canRetry={canRetry} />
                ))}
                <p class="tasks-footer muted">
                  {tasksText(total)} failed without being retried.
                  {covered < total && ` These groups have ${covered.toLocaleString("en")} of them.`}
                </p>
              </>
            );
          }}
        </Loaded>
      </div>
    </>
  );
}

function keyOf({ type, state, reason }: FailureGroup): string {
  return [type, state, reason].join();
}

function Group({ group, canRetry }: { readonly group: FailureGroup; readonly canRetry: boolean }) {
  const { type, state, reason, lastFailedAt, ids } = group;
  const [isOpen, toggle] = useToggleParameter("open", keyOf(group));
  const filter = changed([], { ids: ids.join() });
  return (
    <section class="tasks-failure" aria-label={`${type}: ${reason}`}>
      <div class="tasks-failure-head">
        <button type="button" aria-expanded={isOpen} onClick={toggle}>
          <Icon name="chevron" />
          <strong class="tasks-failure-count number">{ids.length.toLocaleString("en")}</strong>
          <span class="grow">
            <span class="tasks-failure-reason">{reason}</span>
            <span class="muted">
              {type} · last failed <RelativeTime at={lastFailedAt} />
            </span>
          </span>
          <span class="wide-only">
            <StateBadge state={state} />
          </span>
        </button>
        {canRetry && <BulkAction verb="retry" filter={filter} selected={ids.length} />}
      </div>
      {isOpen && <Examples ids={ids} />}
    </section>
  );
}

function Examples({ ids }: { readonly ids: readonly string[] }) {
  const params = { reverseSort: true, ids: ids.slice(0, examplesMax) };
  const tasks = useQuery("GET /task/", params, { keepsPrevious: true });
  return (
    <div class="tasks-failure-examples">
      <Loaded query={tasks}>{(list) => <TaskTable tasks={list} showsIds />}</Loaded>
      {ids.length > examplesMax && (
        <p class="tasks-footer muted">
          and {tasksText(ids.length - examplesMax).replace(" ", " older ")}
        </p>
      )}
    </div>
  );
}
