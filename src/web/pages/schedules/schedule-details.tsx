import { formatDuration } from "../../../core/duration.ts";
import { shownLabels } from "../../../core/schedule/imported.ts";
import type { ScheduleView, SkippedView } from "../../../core/schedule/view.ts";
import { isAlways } from "../../../core/spec/schedule-definition.ts";
import { counted } from "../../../present/count.ts";
import { privateText } from "../../../present/owners.ts";
import { portTexts } from "../../../present/ports.ts";
import { dependsOnZone, expectedTicks, keptText, scriptText } from "../../../present/schedule.ts";
import { checkpointPathsText, killGraceText } from "../../../present/stop-options.ts";
import { shownPath } from "../../../present/submitted-file.ts";
import { fileUnreadText } from "../../../present/timeout.ts";
import { link, withQuery } from "../../api/urls.ts";
import { useQuery } from "../../api/use-query.ts";
import { durationText } from "../../task-form/texts.ts";
import { Badge } from "../../ui/badge.tsx";
import { byCaller } from "../../ui/by-caller.ts";
import { dataLinks } from "../../ui/data-links.tsx";
import { Card, Facts, Page } from "../../ui/page.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { RelativeTime } from "../../ui/time.tsx";
import { TypeLink } from "../../ui/type-link.tsx";
import { ScheduleActions } from "./actions.tsx";
import { useScheduledType } from "./alert-fields.tsx";
import { onRuns } from "./on-runs.ts";
import { capitalized, ScheduleBadge, schedulesTrail, SourceNotice } from "./parts.tsx";
import { catchUpLabels, overlapLabels } from "./policies.ts";
import { Problems } from "./problems.tsx";
import { byTick } from "./run-chart.ts";
import { DurationTrend, RunTable } from "./runs.tsx";
import { localZone, tickText } from "./times.ts";

const runsShown = { chart: 60, table: 10 };

export function ScheduleDetails({ name }: { readonly name: string }) {
  const query = useQuery("GET /schedule/:name", { name }, { on: onRuns });
  const { data } = query;
  const zone = data && dependsOnZone(data) ? ` (${data.timezone})` : "";
  return (
    <Page
      title={data?.title ?? name}
      trail={schedulesTrail}
      badge={data && <ScheduleBadge schedule={data} />}
      subtitle={data && (data.title ? `${name} · ` : "") + capitalized(data.description) + zone}
      actions={data && <ScheduleActions schedule={data} />}
    >
      <Loaded query={query}>
        {(schedule) => (
          <>
            <Problems schedule={schedule} />
            {schedule.private && (
              <p class="notice" data-tone="neutral">
                This schedule is private: {privateText(schedule)}.
              </p>
            )}
            <SourceNotice source={schedule.source} />
            <div class="schedules-split">
              <div class="stack">
                <Runs schedule={schedule} />
                {schedule.skipped.length > 0 && <Skipped skipped={schedule.skipped} />}
              </div>
              <div class="stack">
                <Timing schedule={schedule} />
                {!schedule.private && <Template schedule={schedule} />}
                <Policies schedule={schedule} />
              </div>
            </div>
          </>
        )}
      </Loaded>
    </Page>
  );
}

function Runs({ schedule }: { readonly schedule: ScheduleView }) {
  const { name, outdatedRuns = [] } = schedule;
  const query = useQuery(
    "GET /task/",
    { schedule: name, reverseSort: true, limit: runsShown.chart },
    { on: onRuns },
  );
  return (
    <>
      <DurationTrend runs={query.data?.toSorted(byTick) ?? []} />
      <Card
        title="Runs"
        isFlush
        actions={<a href={withQuery(link("tasks"), { schedule: name })}>All runs</a>}
      >
        <Loaded query={query}>
          {(runs) =>
            runs.length === 0 ? (
              <Empty icon="clock" title="No runs yet">
                <p>Each tick adds a run here.</p>
              </Empty>
            ) : (
              <RunTable
                runs={runs.toSorted(byTick).slice(0, runsShown.table)}
                outdated={outdatedRuns}
              />
            )
          }
        </Loaded>
      </Card>
    </>
  );
}

function Skipped({ skipped }: { readonly skipped: readonly SkippedView[] }) {
  return (
    <Card title="Ticks that did not run" isFlush>
      <table class="table">
        <tbody>
          {skipped.map(({ kind, from, to, count, isEstimate, reason }, index) => (
            <tr key={index}>
              <td class="schedules-fit">
                <Badge
                  tone={kind === "missed" ? "warning" : "neutral"}
                  icon={kind === "missed" ? "alert" : "skip"}
                >
                  {capitalized(kind)}
                </Badge>
              </td>
              <td>
                <div>{capitalized(reason)}</div>
                <small class="muted">
                  {count === 1
                    ? tickText(from)
                    : `${isEstimate ? "At least " : ""}${counted(count, "tick")} from ${tickText(from)} to ${tickText(to)}`}
                </small>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </Card>
  );
}

function Timing({ schedule }: { readonly schedule: ScheduleView }) {
  const { when, queued, startAt, endAt, lastSuccessAt, updatedAt, updatedBy } = schedule;
  const { lastFailure } = schedule;
  const ticks = expectedTicks(schedule).map((at) => (
    <div key={at}>
      {tickText(at)}{" "}
      <span class="muted">
        <RelativeTime at={at} />
      </span>
    </div>
  ));
  return (
    <Card title="Timing" actions={<small class="muted">Times in {localZone()}</small>}>
      <Facts
        rows={[
          ["Expression", <code>{when}</code>],
          [isAlways(schedule) ? "Restarts" : "Next runs", ticks.length > 0 && ticks],
          ["Queued", queued > 0 && counted(queued, "tick")],
          ["Start", startAt && tickText(startAt)],
          ["End", endAt && tickText(endAt)],
          ["Last success", lastSuccessAt && <RelativeTime at={lastSuccessAt} />],
          [
            "Last failure",
            lastFailure && (
              <a href={link("tasks", lastFailure.id)}>
                <RelativeTime at={lastFailure.finishedAt ?? lastFailure.scheduledAt} />
              </a>
            ),
          ],
          [
            "Changed",
            <>
              <RelativeTime at={updatedAt} /> {byCaller(updatedBy)}
            </>,
          ],
        ]}
      />
    </Card>
  );
}

const seconds = (count: number): string => formatDuration(count * 1_000);

function lines(values: Readonly<Record<string, string>>) {
  const pairs = Object.entries(values).map((pair) => pair.join("="));
  return pairs.length > 0 && <code class="schedules-lines">{pairs.join("\n")}</code>;
}

function alertsText({ alerts, isFileUnread, task }: ScheduleView): string {
  if (isFileUnread && !task.notify) return capitalized(fileUnreadText);
  if (!alerts || alerts.to.length === 0) return "Nobody";
  return `${alerts.to.join(", ")} on ${alerts.on.join(", ")}${alerts.isDefault ? " (by default)" : ""}`;
}

function Template({ schedule }: { readonly schedule: ScheduleView }) {
  const { task, owner, account } = schedule;
  const stored = useScheduledType(task.type);
  const inherited = stored?.defaults.timeout;
  const { type, environment, tags, labels = {}, uploads = [], cwd } = task;
  const timeout = task.timeout === undefined ? inherited : durationText(task.timeout * 1_000);
  const { DEFAULT_COMMAND: command, ...variables } = environment;
  const isCommand = type === "bash_task" && command !== undefined;
  const script = isCommand ? scriptText(task) : stored?.command;
  return (
    <Card title="Task">
      <Facts
        rows={[
          ["Type", <TypeLink type={type} />],
          ["Owner", owner],
          ["Account", account],
          ["Command", script && <code class="schedules-lines">{script}</code>],
          ["Variables", lines(isCommand ? variables : environment)],
          ["Files", [...new Set(uploads.map(({ path }) => shownPath(type, path)))].join(", ")],
          ["Data sets", dataLinks(task.data)],
          ["Tags", tags.join(", ")],
          ["Ports", portTexts(task.ports).join(", ")],
          ["Labels", lines(shownLabels(labels))],
          ["Directory", cwd],
          ["Environment", task.hasSealedEnvironment && "The owner’s, sealed"],
          ["Secrets", task.secretNames?.join(", ")],
          ["Timeout", timeout === "0" ? "None" : timeout],
          ["Kill grace", killGraceText(task)],
          ["Checkpoint paths", checkpointPathsText(task)],
          ["Alerts", alertsText(schedule)],
        ]}
      />
    </Card>
  );
}

function Policies({ schedule }: { readonly schedule: ScheduleView }) {
  const { overlap, catchUp, catchUpWindow, jitter, nodes, voters } = schedule;
  const window = catchUpWindow === 0 ? "however late" : `within ${seconds(catchUpWindow)}`;
  return (
    <Card title="Policies">
      <Facts
        rows={[
          ["Overlap", !isAlways(schedule) && overlapLabels[overlap]],
          [
            "Missed ticks",
            !isAlways(schedule) &&
              catchUpLabels[catchUp] + (catchUp === "none" ? "" : `, ${window}`),
          ],
          ["Jitter", jitter > 0 && `Up to ${seconds(jitter)}`],
          ["Runs on", nodes !== null && (nodes === "all" ? "Every node" : counted(nodes, "node"))],
          ["Keeps", keptText(schedule)],
          [
            "Kept on",
            voters.length > 1 ? `${voters.join(", ")} (a majority must be up)` : voters[0],
          ],
        ]}
      />
    </Card>
  );
}
