import { hasFailed, statedReason } from "../../../core/task/state.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { counted } from "../../../present/count.ts";
import { shortDuration } from "../../../present/times.ts";
import { link } from "../../api/urls.ts";
import { Badge, StateBadge, toneOf } from "../../ui/badge.tsx";
import { Card } from "../../ui/page.tsx";
import { Elapsed } from "../../ui/time.tsx";
import { scaleTop } from "./run-chart.ts";
import { tickText } from "./times.ts";

interface RunsProps {
  /** Newest first. */
  readonly runs: readonly TaskView[];
}

const tickOf = (run: TaskView): string => tickText(run.scheduledAt ?? run.createdAt);

export function RunTable({ runs, outdated }: RunsProps & { readonly outdated: readonly string[] }) {
  return (
    <table class="table schedules-table">
      <thead>
        <tr>
          <th>State</th>
          <th>Tick</th>
          <th class="wide-only">Node</th>
          <th class="number">Ran</th>
        </tr>
      </thead>
      <tbody>
        {runs.map((run) => (
          <tr key={run.id}>
            <td class="schedules-fit">
              <StateBadge state={run.state} />
            </td>
            <td class="schedules-text schedules-run">
              <div class="truncate">
                <a href={link("tasks", run.id)}>{tickOf(run)}</a>
                {outdated.includes(run.id) && (
                  <Badge tone="warning" icon="alert">
                    Old version
                  </Badge>
                )}
                {run.retryOf && (
                  <Badge tone="neutral" icon="retry">
                    Retry
                  </Badge>
                )}
                {run.state !== "SUCCESS" && statedReason(run) && (
                  <span class="muted" title={run.reason ?? undefined}>
                    {run.reason}
                  </span>
                )}
              </div>
            </td>
            <td class="muted wide-only">{run.node || "–"}</td>
            <td class="number muted">
              <Elapsed of={run} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** A bar for each run that has ended. The table of runs is the way to them by keyboard. */
export function DurationTrend({ runs }: RunsProps) {
  const timed = runs.toReversed().flatMap((run) => {
    if (run.startedAt === null || run.finishedAt === null) return [];
    return { run, ms: Math.max(0, Date.parse(run.finishedAt) - Date.parse(run.startedAt)) };
  });
  const [first, last] = [timed[0], timed.at(-1)];
  if (first === undefined || last === undefined || first === last) return null;
  const sorted = timed.map(({ ms }) => ms).toSorted((a, b) => a - b);
  const [median, top] = [sorted[Math.floor(sorted.length / 2)] ?? 0, scaleTop(sorted.at(-1) ?? 0)];
  const failed = timed.filter(({ run }) => hasFailed(run.state)).length;
  const summary = `${counted(timed.length, "run")} · ${failed} failed · median ${shortDuration(median)}`;
  return (
    <Card title="Duration" actions={<small class="muted">{summary}</small>}>
      <div class="schedules-trend">
        <div class="schedules-scale" aria-hidden="true">
          <span>{shortDuration(top)}</span>
          <span>{shortDuration(top / 2)}</span>
          <span>0</span>
        </div>
        <div class="schedules-bars" role="img" aria-label={`Durations of ${summary}`}>
          {timed.map(({ run, ms }) => (
            <span
              key={run.id}
              title={`${tickOf(run)}${run.retryOf ? " (retry)" : ""}: ${run.state} after ${shortDuration(ms)}`}
            >
              <span data-tone={toneOf(run.state)} style={{ height: `${(100 * ms) / top}%` }} />
            </span>
          ))}
        </div>
        <div class="schedules-range">
          <span>{tickOf(first.run)}</span>
          <span>{tickOf(last.run)}</span>
        </div>
      </div>
    </Card>
  );
}
