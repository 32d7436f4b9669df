import type { UpcomingTicks, UpcomingView } from "../../../core/schedule/upcoming.ts";
import type { ScheduleView } from "../../../core/schedule/view.ts";
import { counted } from "../../../present/count.ts";
import { link } from "../../api/urls.ts";
import { useQuery } from "../../api/use-query.ts";
import { useToggleParameter } from "../../app/parameters.ts";
import { Card } from "../../ui/page.tsx";
import { Loaded } from "../../ui/states.tsx";
import { hourMarks, spansOf } from "./timeline-layout.ts";
import { clockText, localZone, tickText } from "./times.ts";

const rows = { folded: 8, unfolded: 200 };

export function Timeline({ schedules }: { readonly schedules: readonly ScheduleView[] }) {
  const [isUnfolded, toggle] = useToggleParameter("show", "timeline");
  const limit = isUnfolded ? rows.unfolded : rows.folded;
  const query = useQuery(
    "GET /calendar/upcoming",
    { limit },
    { everyMs: 15_000, keepsPrevious: true },
  );
  return (
    <Card title="Next 24 hours" actions={<small class="muted">Times in {localZone()}</small>}>
      <Loaded query={query}>
        {(view) =>
          view.total === 0 ? (
            <p class="muted">No schedule is due in the next 24 hours.</p>
          ) : (
            <>
              <Lanes view={view} schedules={schedules} />
              {view.total > rows.folded && (
                <div class="row end muted">
                  <small>
                    The soonest {view.schedules.length} of {view.total}
                  </small>
                  <button type="button" class="button quiet" onClick={toggle}>
                    {isUnfolded ? "Show fewer" : "Show more"}
                  </button>
                </div>
              )}
            </>
          )
        }
      </Loaded>
    </Card>
  );
}

function Lanes({
  view,
  schedules,
}: {
  readonly view: UpcomingView;
  readonly schedules: readonly ScheduleView[];
}) {
  const titles = new Map(schedules.map(({ name, title }) => [name, title]));
  const labelOf = ({ name }: UpcomingTicks): string => titles.get(name) ?? name;
  const marks = hourMarks(view);
  return (
    <div class="schedules-timeline">
      <div class="schedules-axis" aria-hidden="true">
        {marks.map(({ time, left }) => (
          <span key={time} style={{ left: `${left}%` }}>
            <time>{clockText(time)}</time>
          </span>
        ))}
      </div>
      {view.schedules
        .toSorted((a, b) => labelOf(a).localeCompare(labelOf(b)))
        .map((schedule) => (
          <Lane key={schedule.name} label={labelOf(schedule)} schedule={schedule} view={view} />
        ))}
    </div>
  );
}

function Lane({
  label,
  schedule,
  view,
}: {
  readonly label: string;
  readonly schedule: UpcomingTicks;
  readonly view: UpcomingView;
}) {
  const { name, ticks, isDense } = schedule;
  const runs = `${isDense ? "More than " : ""}${counted(ticks.length, "run")}`;
  return (
    <div class="schedules-lane">
      <a class="truncate" href={link("schedules", name)}>
        {label}
      </a>
      <div role="img" aria-label={`${runs}, the first on ${tickText(ticks[0] ?? "")}`}>
        {spansOf(schedule, view).map(({ at, left, width }) => (
          <span
            key={at}
            class={isDense ? "schedules-band" : "schedules-tick"}
            title={isDense ? `Frequent runs from ${tickText(at)}` : tickText(at)}
            style={{ left: `${left}%`, width: isDense ? `${width}%` : undefined }}
          />
        ))}
      </div>
    </div>
  );
}
