import { useLocation } from "preact-iso";

import { type StatsRange, statsRanges, type StatsView } from "../../../core/stats/view.ts";
import { counted } from "../../../present/count.ts";
import { failedStates } from "../../../present/health/work.ts";
import { allSlots } from "../../../present/node-limits.ts";
import { link, withQuery } from "../../api/urls.ts";
import { onTasks, useQuery } from "../../api/use-query.ts";
import { can } from "../../app/caller.ts";
import { changedQuery } from "../../app/query-string.ts";
import { Command } from "../../ui/copy.tsx";
import { Card, Page } from "../../ui/page.tsx";
import { Empty, Loaded, Loading } from "../../ui/states.tsx";
import { isUp, NodeSlots, RunningNow, runningStates } from "./activity.tsx";
import { Attention } from "./attention.tsx";
import { queueLength, throughput, waitingTime } from "./chart-data.ts";
import { Chart } from "./chart.tsx";
import { HoursByDay } from "./hours.tsx";
import { count, duration, ended, successRate } from "./numbers.ts";
import { Owners } from "./owners.tsx";
import { problemsOf } from "./problems.ts";

import "./overview.css";
import { type LiveHealth, useHealth } from "./use-health.ts";

const rangeLabels: Readonly<Record<StatsRange, string>> = {
  hour: "Hour",
  day: "Day",
  week: "Week",
};

export function OverviewPage() {
  const { query } = useLocation();
  const range = statsRanges.find((each) => each === query["range"]) ?? "hour";
  const stats = useQuery(
    "GET /stats",
    { range },
    { on: (event) => onTasks(event) && event.event !== "task:progress", keepsPrevious: true },
  );
  const health = useHealth();
  if (!health.isLoaded || (stats.data ?? stats.error) === undefined) {
    return (
      <Page title="Overview">
        <Loading />
      </Page>
    );
  }
  if (isFresh(health, stats.data)) {
    return (
      <Page title="Overview">
        {problemsOf(health.findings ?? []).length > 0 && <Attention health={health} />}
        <Welcome />
        <NodeSlots nodes={health.nodes} findings={health.findings} />
        <HoursByDay isOptional />
      </Page>
    );
  }
  return (
    <Page title="Overview" actions={<Ranges current={range} />}>
      <Attention health={health} />
      <Loaded query={stats}>
        {(data) => (
          <>
            <Headlines stats={data} health={health} />
            <p class="overview-note muted">
              These numbers count each member of an array or workflow, and not the group itself.
            </p>
            <Chart spec={throughput} stats={data} />
            <div class="columns">
              <Chart spec={queueLength} stats={data} />
              <Chart spec={waitingTime} stats={data} />
            </div>
          </>
        )}
      </Loaded>
      <div class="columns">
        <RunningNow />
        <NodeSlots nodes={health.nodes} findings={health.findings} />
      </div>
      <Owners />
      <HoursByDay />
    </Page>
  );
}

/** The status is loaded rarely, so the statistics show the first task sooner. */
function isFresh({ status, error }: LiveHealth, stats: StatsView | undefined): boolean {
  if (status === undefined || stats === undefined || error !== undefined) return false;
  return Object.keys(status.tasks).length + stats.total.submitted + stats.total.queued === 0;
}

function Ranges({ current }: { readonly current: StatsRange }) {
  return (
    <nav class="segments" aria-label="Time range">
      {statsRanges.map((range) => (
        <a
          key={range}
          href={link() + changedQuery(location.search, { range })}
          aria-current={range === current ? "true" : undefined}
        >
          {rangeLabels[range]}
        </a>
      ))}
    </nav>
  );
}

/** The numbers count members and no groups, and so do their lists. */
function tasks(states: string, finishedAfter?: string): string {
  return withQuery(link("tasks"), { states, finishedAfter, members: true, groups: false });
}

function Headlines({
  stats: { total, range, buckets },
  health,
}: {
  readonly stats: StatsView;
  readonly health: LiveHealth;
}) {
  const slots = health.nodes
    .filter((node) => isUp(node) && !node.cordoned)
    .reduce((sum, node) => sum + allSlots(node).total, 0);
  const { current } = health;
  const { waited, ran } = total;
  const from = buckets[0]?.at;
  const tiles = [
    [
      "Running",
      current ? count(current.running) : "–",
      `on ${counted(slots, "slot")}`,
      tasks(runningStates.states),
    ],
    [
      "Queued",
      // A task that waits for a further attempt is only in the second number.
      count(Math.max(total.queued, current?.waiting ?? 0)),
      current?.unrunnable ? `${count(current.unrunnable)} cannot run` : "due, and waiting",
      tasks("WAITING,BLOCKED,PAUSED"),
    ],
    ["Ended", count(ended(total)), `in the last ${range}`, tasks("ended", from)],
    [
      "Success rate",
      successRate(total),
      `${count(total.failed)} failed`,
      tasks(failedStates, from),
    ],
    ["Median wait", waited ? duration(waited.p50) : "–", waited && `p95 ${duration(waited.p95)}`],
    ["Median run", ran ? duration(ran.p50) : "–", ran && `p95 ${duration(ran.p95)}`],
  ] as const;
  return (
    <div class="card flush overview-headlines">
      {tiles.map(([label, value, note, href]) => {
        const content = (
          <>
            <span class="muted">{label}</span>
            <strong class="number">{value}</strong>
            <span class="muted truncate">{note ?? "no tasks"}</span>
          </>
        );
        return href === undefined ? (
          <div key={label}>{content}</div>
        ) : (
          <a key={label} href={href}>
            {content}
          </a>
        );
      })}
    </div>
  );
}

function Welcome() {
  return (
    <Card>
      <Empty icon="play" title="Your cluster is ready for its first task">
        <p>Run any command, and watch it appear here.</p>
        <Command text="blanket run -- echo hello" />
        {can("submit") && (
          <div class="row overview-welcome-actions">
            <a class="button primary" href={link("submit")}>
              Submit a task
            </a>
            <a class="button" href={link("types")}>
              Browse task types
            </a>
          </div>
        )}
      </Empty>
    </Card>
  );
}
