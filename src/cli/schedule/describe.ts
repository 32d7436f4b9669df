// Phrases that the commands for schedules share.

import { formatDuration } from "../../core/duration.ts";
import type { RunSummary, ScheduleView, SkippedView } from "../../core/schedule/view.ts";
import { hasFailed } from "../../core/task/state.ts";
import { counted, countText } from "../../present/count.ts";
import {
  dependsOnZone,
  expectedTicks,
  outdatedText,
  restartsRuns,
} from "../../present/schedule.ts";
import { age } from "../../present/times.ts";
import { shortId } from "../present/short-id.ts";
import { wallText } from "./ticks.ts";

/** Such as `at 02:30 every day (Europe/Berlin)`. */
export function timingText(schedule: ScheduleView): string {
  const { description, timezone } = schedule;
  return dependsOnZone(schedule) ? `${description} (${timezone})` : description;
}

/** An RFC 3339 time on the schedule's clock, in whole seconds. */
export function timeIn({ timezone }: ScheduleView, at: string): string {
  return wallText(Math.floor(Date.parse(at) / 1_000) * 1_000, timezone);
}

/** Rounded up to whole seconds. */
export function timeUntil(at: string, now: number): string {
  return `in ${formatDuration(Math.ceil((Date.parse(at) - now) / 1_000) * 1_000)}`;
}

export function nextTicks(schedule: ScheduleView, now: number): readonly string[] {
  return expectedTicks(schedule).map((at) => `${timeIn(schedule, at)}  ${timeUntil(at, now)}`);
}

/** The newest run. Of a tick's runs on several nodes, a failed one, so that it is not hidden. */
export function lastRunOf({ recentRuns }: ScheduleView): RunSummary | undefined {
  const [newest] = recentRuns;
  const ofTick = recentRuns.filter(({ scheduledAt }) => scheduledAt === newest?.scheduledAt);
  return ofTick.find(({ state, isRetried }) => hasFailed(state) && !isRetried) ?? newest;
}

/** Such as `0e4f61d2 ERROR on otter, 3m ago`. */
export function runText({ id, state, node, finishedAt }: RunSummary, now: number): string {
  const ended = finishedAt === null ? "" : `, ${age(finishedAt, now)} ago`;
  return `${shortId(id)} ${state}${node === null ? "" : ` on ${node}`}${ended}`;
}

export function skippedText(schedule: ScheduleView, skipped: SkippedView): string {
  const { from, to, count, isEstimate, reason } = skipped;
  if (count === 1) return `${timeIn(schedule, from)}: ${reason}`;
  const ticks = isEstimate ? `at least ${countText(count)} ticks` : counted(count, "tick");
  return `${ticks} from ${timeIn(schedule, from)} to ${timeIn(schedule, to)}: ${reason}`;
}

/** Undefined unless runs of an earlier version of the task are under way. */
export function describeOutdated(schedule: ScheduleView): string | undefined {
  const text = outdatedText(schedule);
  if (text === undefined || !restartsRuns(schedule)) return text;
  const ids = (schedule.outdatedRuns ?? []).map((id) => shortId(id));
  return `${text}; to restart ${ids.length === 1 ? "it" : "them"}: blanket cancel ${ids.join(" ")}`;
}
