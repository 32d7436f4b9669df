import type { ScheduleView } from "../../../core/schedule/view.ts";
import { counted, countText } from "../../../present/count.ts";
import { hasSeveralOwners } from "../../../present/owners.ts";
import { dependsOnZone, expectedTicks, scheduledText } from "../../../present/schedule.ts";
import { shortDuration } from "../../../present/times.ts";
import { link } from "../../api/urls.ts";
import { useQuery } from "../../api/use-query.ts";
import { can, canChange } from "../../app/caller.ts";
import { useNumberParameter, useParameter } from "../../app/parameters.ts";
import { Command } from "../../ui/copy.tsx";
import { Icon } from "../../ui/icon.tsx";
import { Card, Page } from "../../ui/page.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { OwnerCell } from "../../ui/task-table.tsx";
import { RelativeTime } from "../../ui/time.tsx";
import { DuplicateLink, PauseAction } from "./actions.tsx";
import {
  matching,
  type Order,
  parseOrder,
  parseStateFilter,
  sorted,
  stateFilters,
} from "./list-order.ts";
import { onRuns } from "./on-runs.ts";
import { capitalized, OutcomeStrip, ScheduleBadge } from "./parts.tsx";
import { Timeline } from "./timeline.tsx";

/** More rows come on request, because a browser is slow to lay out a thousand. */
const firstRows = 50;

function useOrder() {
  const [sort, setSort] = useParameter("sort");
  return [parseOrder(sort), setSort] as const;
}

function useStateFilter() {
  const [state, setState] = useParameter("state");
  return [parseStateFilter(state), setState] as const;
}

export function ScheduleList() {
  const query = useQuery("GET /schedule/", {}, { on: onRuns });
  const [search, setSearch] = useParameter("q");
  const [filter] = useStateFilter();
  const searchBox = query.data?.length !== 0 && (
    <input
      type="search"
      aria-label="Search schedules"
      placeholder="Search"
      class="schedules-search"
      value={search}
      onInput={(event) => setSearch(event.currentTarget.value)}
    />
  );
  const add = can("submit") && (
    <a class="button primary" href={`${link("schedules")}?new`}>
      <Icon name="plus" />
      New schedule
    </a>
  );
  return (
    <Page
      title="Schedules"
      actions={
        <>
          {searchBox}
          {add}
        </>
      }
    >
      <Loaded query={query}>
        {(schedules) =>
          schedules.length === 0 ? (
            <Card>
              <Empty icon="clock" title="No schedules yet">
                <p>A schedule submits a task at set times. Add one, or import your crontab:</p>
                <Command text="crontab -l | blanket schedule import -" />
              </Empty>
            </Card>
          ) : (
            <>
              <States found={matching(schedules, search)} />
              {search.trim() === "" && filter.state === "" && <Timeline schedules={schedules} />}
              <Table schedules={schedules} />
            </>
          )
        }
      </Loaded>
    </Page>
  );
}

/** The counts are of the schedules that the search has `found`. */
function States({ found }: { readonly found: readonly ScheduleView[] }) {
  const [chosen, setState] = useStateFilter();
  return (
    <div class="segments schedules-states" role="group" aria-label="States">
      {stateFilters.map((filter) => {
        const { state, label, matches } = filter;
        const count = found.filter(matches).length;
        const isAlarming = state === "trouble" && count > 0;
        return (
          <button
            key={state}
            type="button"
            aria-pressed={filter === chosen}
            onClick={() => setState(state)}
          >
            {label}{" "}
            <span class={isAlarming ? "badge" : "count number"} data-tone="danger">
              {countText(count)}
            </span>
          </button>
        );
      })}
    </div>
  );
}

function Table({ schedules }: { readonly schedules: readonly ScheduleView[] }) {
  const [search] = useParameter("q");
  const [order] = useOrder();
  const [filter] = useStateFilter();
  const [rowsMax, setRowsMax] = useNumberParameter("rows", firstRows);
  const showsOwner = hasSeveralOwners(schedules);
  const found = sorted(matching(schedules, search).filter(filter.matches), order);
  if (found.length === 0)
    return (
      <Card>
        <Empty icon="search" title="No schedule matches" />
      </Card>
    );
  return (
    <>
      <Card isFlush>
        <table class="table schedules-table stacked">
          <thead>
            <tr>
              <Heading by="name" label="Schedule" />
              <th class="wide-only">When</th>
              {showsOwner && <th class="wide-only">Owner</th>}
              <Heading by="state" label="State" />
              <Heading by="last" label="Recent runs" class="wide-only" />
              <Heading by="takes" label="Takes" class="number wide-only" />
              <Heading by="next" label="Next" class="number" />
              <th>
                <span class="visually-hidden">Actions</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {found.slice(0, rowsMax).map((schedule) => (
              <Row key={schedule.name} schedule={schedule} showsOwner={showsOwner} />
            ))}
          </tbody>
        </table>
      </Card>
      {found.length > rowsMax && (
        <div class="row end muted">
          The first {countText(rowsMax)} of {counted(found.length, "schedule")}
          <button type="button" class="button" onClick={() => setRowsMax(rowsMax * 4)}>
            Show more schedules
          </button>
        </div>
      )}
    </>
  );
}

function Heading(props: {
  readonly by: Order["key"];
  readonly label: string;
  readonly class?: string;
}) {
  const [order, setSort] = useOrder();
  const isSorted = order.key === props.by;
  const direction = order.isDescending ? "descending" : "ascending";
  const sort = isSorted && !order.isDescending ? `-${props.by}` : props.by;
  return (
    <th class={props.class} aria-sort={isSorted ? direction : undefined}>
      <button type="button" onClick={() => setSort(sort)}>
        {props.label}
        <Icon name="chevron" />
      </button>
    </th>
  );
}

function Row(props: { readonly schedule: ScheduleView; readonly showsOwner: boolean }) {
  const { schedule, showsOwner } = props;
  const { name, title, when, timezone, reason, recentRuns, typicalDuration } = schedule;
  const [next] = expectedTicks(schedule);
  const words = capitalized(schedule.description);
  const task = scheduledText(schedule);
  return (
    <tr>
      <td class="schedules-text stacked-title">
        <a class="truncate" href={link("schedules", name)} title={title && `${title} (${name})`}>
          {title ?? name}
        </a>
        <code class="muted truncate wide-only" title={task}>
          {task}
        </code>
        <small class="muted truncate schedules-narrow">{words}</small>
      </td>
      <td class="schedules-text wide-only">
        <span class="truncate" title={words}>
          {words}
        </span>
        <small class="muted truncate">
          <code>{when}</code>
          {dependsOnZone(schedule) && <span class="schedules-zone">{timezone}</span>}
        </small>
      </td>
      {showsOwner && <OwnerCell owner={schedule.owner} />}
      <td title={reason === null ? undefined : capitalized(reason)}>
        <ScheduleBadge schedule={schedule} />
        <div class="schedules-narrow">
          <OutcomeStrip runs={recentRuns} />
        </div>
      </td>
      <td class="wide-only">
        <OutcomeStrip runs={recentRuns} />
      </td>
      <td class="number muted wide-only">
        {typicalDuration === null ? "–" : shortDuration(typicalDuration * 1_000)}
      </td>
      <td class="number">{next === undefined ? "–" : <RelativeTime at={next} />}</td>
      <td class="schedules-actions">
        {canChange(schedule) && <PauseAction schedule={schedule} isCompact />}
        <DuplicateLink schedule={schedule} isCompact />
      </td>
    </tr>
  );
}
