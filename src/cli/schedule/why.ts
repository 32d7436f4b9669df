import { restoredReason } from "../../core/backup/backup.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import { atBoot, isAlways } from "../../core/spec/schedule-definition.ts";
import { hasFailed, isFinal } from "../../core/task/state.ts";
import { counted } from "../../present/count.ts";
import { adviceFor } from "../../present/schedule.ts";
import { shortId } from "../present/short-id.ts";
import { lastRunOf, runText, skippedText, timeIn, timeUntil } from "./describe.ts";

export interface ScheduleWhy {
  readonly schedule: ScheduleView;
  readonly summary: string;
  readonly details: readonly string[];
}

const whileBusy = {
  skip: "Ticks are skipped until the previous run ends.",
  queue: "Ticks are queued until the previous run ends.",
  replace: "The next tick cancels the previous run.",
  allow: "The next tick starts even if the previous run has not ended.",
} as const;

/** Explains when a schedule will next run, or why it will not. */
export function explainSchedule(schedule: ScheduleView, now: number): ScheduleWhy {
  const { name, state, recentRuns, skipped, overlap } = schedule;
  const last = lastRunOf(schedule);
  const [notRun] = skipped;
  const open = recentRuns.find((run) => !isFinal(run.state));
  const details: string[] = [];
  if (open !== undefined) {
    details.push(`Not ended: ${runText(open, now)} (blanket why ${shortId(open.id)})`);
    // The reason says what a HELD run means for the ticks, once it has held one up.
    if (state === "ACTIVE" && open.state !== "HELD")
      details.push(isAlways(schedule) ? "It is restarted when it ends." : whileBusy[overlap]);
  } else if (last !== undefined) {
    const hint = hasFailed(last.state) ? ` (blanket show ${shortId(last.id)})` : "";
    details.push(`Last run: ${runText(last, now)}${hint}`);
  }
  if (notRun !== undefined && notRun.to > (last?.scheduledAt ?? "")) {
    const label = notRun.kind === "missed" ? "Missed" : "Skipped";
    details.push(`${label}: ${skippedText(schedule, notRun)}`);
  }
  if (schedule.reason === restoredReason) details.push("To resume it: blanket restore --resume");
  else if (state === "PAUSED" && !schedule.cause)
    details.push(`To resume it: blanket schedule resume ${name}`);
  details.push(...adviceFor(schedule));
  return { schedule, summary: `schedule ${name} ${summaryOf(schedule, now)}`, details };
}

function summaryOf(schedule: ScheduleView, now: number): string {
  const { state, reason, queued, when } = schedule;
  if (state === "PAUSED" && reason !== restoredReason && !schedule.cause) return "is paused";
  if (reason !== null) return `is ${state === "ACTIVE" ? "stuck" : state.toLowerCase()}: ${reason}`;
  if (queued > 0) return `is waiting for the previous run, with ${counted(queued, "tick")} queued`;
  const [next] = schedule.next;
  if (isAlways(schedule))
    return next === undefined ? "is kept running" : `restarts a run ${timeUntil(next, now)}`;
  if (next === undefined) return when === atBoot ? "runs at the next boot" : "has no more ticks";
  return `is next due ${timeUntil(next, now)}, at ${timeIn(schedule, next)}`;
}
