// What the list, the details and the editor of schedules share.

import type { ScheduleView } from "../../../core/schedule/view.ts";
import { hasFailed } from "../../../core/task/state.ts";
import { counted } from "../../../present/count.ts";
import { conditionOf } from "../../../present/schedule.ts";
import { link } from "../../api/urls.ts";
import { Badge, toneOf } from "../../ui/badge.tsx";
import { tickText } from "./times.ts";

export const schedulesTrail = [{ label: "Schedules", href: link("schedules") }];

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

const badges = {
  held: { tone: "warning", icon: "alert" },
  stuck: { tone: "danger", icon: "alert" },
  failing: { tone: "danger", icon: "close" },
  active: { tone: "success", icon: "clock" },
  paused: { tone: "warning", icon: "pause" },
  finished: { tone: "neutral", icon: "check" },
} as const;

export function ScheduleBadge({ schedule }: { readonly schedule: ScheduleView }) {
  const condition = conditionOf(schedule);
  return <Badge {...badges[condition]}>{capitalized(condition)}</Badge>;
}

const stripLength = 10;

/**
 * The latest runs, newest on the right. A failure is also taller, so colour is not the only cue.
 */
export function OutcomeStrip({ runs }: { readonly runs: ScheduleView["recentRuns"] }) {
  const failed = runs.filter(({ state }) => hasFailed(state)).length;
  const label =
    runs.length === 0 ? "No runs" : `${failed} of the last ${counted(runs.length, "run")} failed`;
  return (
    <span class="schedules-strip" role="img" aria-label={label}>
      {Array.from({ length: stripLength }, (_, index) => {
        const run = runs[stripLength - 1 - index];
        if (run === undefined) return <span key={index} />;
        const title = `${tickText(run.scheduledAt)}: ${run.state}`;
        return <span key={run.id} data-tone={toneOf(run.state)} title={title} />;
      })}
    </span>
  );
}

/** Says where to change a schedule that a file manages. */
export function SourceNotice({ source }: { readonly source: string | null }) {
  if (source === null) return null;
  const type = /^type:(.+)/.exec(source)?.[1];
  return (
    <p class="notice" data-tone="active">
      This schedule comes from{" "}
      {type === undefined ? (
        <code>{source}</code>
      ) : (
        <>
          a <code>[[schedule]]</code> table of the task type{" "}
          <a href={link("types", type)}>{type}</a>
        </>
      )}
      . Change it there: applying that again undoes any change made here, except a pause.
    </p>
  );
}
