import type { ScheduleView } from "../../../core/schedule/view.ts";
import { hasSeveralOwners } from "../../../present/owners.ts";
import { dependsOnZone, expectedTicks, scheduledText } from "../../../present/schedule.ts";
import { shortDuration } from "../../../present/times.ts";
import { link } from "../../api/urls.ts";
import { useQuery } from "../../api/use-query.ts";
import { can } from "../../app/caller.ts";
import { Command } from "../../ui/copy.tsx";
import { Icon } from "../../ui/icon.tsx";
import { Card, Page } from "../../ui/page.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { OwnerCell } from "../../ui/task-table.tsx";
import { RelativeTime } from "../../ui/time.tsx";
import { onRuns } from "./on-runs.ts";
import { capitalized, OutcomeStrip, ScheduleBadge } from "./parts.tsx";
import { Timeline } from "./timeline.tsx";

export function ScheduleList() {
  const query = useQuery("GET /schedule/", {}, { on: onRuns });
  const showsOwner = hasSeveralOwners(query.data ?? []);
  const add = can("submit") && (
    <a class="button primary" href={`${link("schedules")}?new`}>
      <Icon name="plus" />
      New schedule
    </a>
  );
  return (
    <Page title="Schedules" actions={add}>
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
              <Timeline />
              <Card isFlush>
                <table class="table schedules-table">
                  <thead>
                    <tr>
                      <th>Schedule</th>
                      <th class="wide-only">When</th>
                      {showsOwner && <th class="wide-only">Owner</th>}
                      <th>State</th>
                      <th class="wide-only">Recent runs</th>
                      <th class="number wide-only">Takes</th>
                      <th class="number">Next run</th>
                    </tr>
                  </thead>
                  <tbody>
                    {schedules.map((schedule) => (
                      <Row key={schedule.name} schedule={schedule} showsOwner={showsOwner} />
                    ))}
                  </tbody>
                </table>
              </Card>
            </>
          )
        }
      </Loaded>
    </Page>
  );
}

function Row(props: { readonly schedule: ScheduleView; readonly showsOwner: boolean }) {
  const { schedule, showsOwner } = props;
  const { name, when, timezone, reason, recentRuns, typicalDuration } = schedule;
  const [next] = expectedTicks(schedule);
  const [words, task] = [capitalized(schedule.description), scheduledText(schedule)];
  return (
    <tr>
      <td class="schedules-text">
        <a class="truncate" href={link("schedules", name)}>
          {name}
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
    </tr>
  );
}
