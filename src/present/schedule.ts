import { limits } from "../core/limits.ts";
import type { RemovalPreview } from "../core/membership/removal.ts";
import type { ChannelView } from "../core/notify/view.ts";
import { importedCommand } from "../core/schedule/imported.ts";
import { isLimitChosen } from "../core/schedule/kept-runs.ts";
import type { ScheduleView, TemplateView } from "../core/schedule/view.ts";
import { hasTicks, isAlways } from "../core/spec/schedule-definition.ts";
import { hasFailed } from "../core/task/state.ts";
import { counted } from "./count.ts";
import { commandLines, commandText, privateName } from "./task-name.ts";

export function dependsOnZone({ when }: Pick<ScheduleView, "when">): boolean {
  return hasTicks({ when }) && !/^@every\b/i.test(when);
}

export function keptText(schedule: ScheduleView): string {
  const runs = counted(schedule.keepRuns, "run");
  if (isLimitChosen(schedule))
    return `up to ${runs} until their retention ends; always the last run and the last failure`;
  const failures = counted(limits.failedRunsKept, "failure");
  const last = counted(limits.lastRunsKept, schedule.nodes === null ? "run" : "tick");
  const { keptForever } = schedule;
  if (keptForever === "all") return "all runs";
  if (keptForever === "success")
    return `all successful runs, and up to ${failures} until their retention ends`;
  const successes = counted(schedule.keepRuns, "successful run");
  if (keptForever === "error")
    return `all runs that did not succeed, and up to ${successes} until their retention ends`;
  return `up to ${runs} plus ${failures}; the last ${last} outlive the default retention`;
}

/** The next ticks, or none if the schedule is not expected to handle them. */
export function expectedTicks({ state, cause, next }: ScheduleView): readonly string[] {
  return state === "HELD" || cause === "overdue" ? [] : next;
}

/**
 * Counts the latest ticks that failed in a row. A tick with runs on several nodes fails if one of
 * them does. A cancelled or skipped run says nothing about whether the schedule works.
 */
export function failedTicks({ when, next, recentRuns }: ScheduleView): number {
  // An @always schedule has recovered once no restart is pending, although no run has succeeded.
  if (isAlways({ when }) && next.length === 0) return 0;
  const decisive = recentRuns
    .filter(({ isRetried, isInherited }) => !isRetried && !isInherited)
    .filter(({ state }) => state === "SUCCESS" || hasFailed(state))
    .toSorted((a, b) => Date.parse(b.scheduledAt) - Date.parse(a.scheduledAt));
  const ticks = [...Map.groupBy(decisive, ({ scheduledAt }) => scheduledAt).values()];
  const success = ticks.findIndex((runs) => runs.every(({ state }) => state === "SUCCESS"));
  return success === -1 ? ticks.length : success;
}

/** A schedule's state, with ACTIVE divided by its health. The most urgent comes first. */
export const conditions = ["held", "stuck", "failing", "active", "paused", "finished"] as const;

export function conditionOf(schedule: ScheduleView): (typeof conditions)[number] {
  switch (schedule.state) {
    case "HELD":
      return "held";
    case "PAUSED":
      return "paused";
    case "FINISHED":
      return "finished";
    case "ACTIVE":
      if (schedule.reason !== null) return "stuck";
      return failedTicks(schedule) > 0 ? "failing" : "active";
  }
}

/** Whether someone has to look at it. `doctor` warns of the same schedules. */
export function isInTrouble(schedule: ScheduleView): boolean {
  const condition = conditionOf(schedule);
  // Nobody chose this pause.
  if (condition === "paused") return schedule.cause === "file-gone";
  return condition === "held" || condition === "stuck" || condition === "failing";
}

/** What to do. A node that does not know a voter of a HELD schedule sends no advice. */
export function adviceFor({ state, advice, voters }: ScheduleView): readonly string[] {
  if (state !== "HELD") return advice ?? [];
  return (
    advice ?? [
      `It needs a quorum of its voters: ${voters.join(", ")}. Start those that are off.`,
      "If they will not return: blanket recover NODE...",
    ]
  );
}

/** Says that an edit has not reached the runs that are under way. */
export function outdatedText({ outdatedRuns = [] }: ScheduleView): string | undefined {
  const { length } = outdatedRuns;
  if (length === 0) return undefined;
  return `${counted(length, "run")} still ${length === 1 ? "uses" : "use"} the task as it was before the schedule was changed`;
}

/** Whether cancelling a run makes the schedule start its current task at once. */
export function restartsRuns(schedule: ScheduleView): boolean {
  return isAlways(schedule) && !schedule.paused;
}

/** The channels among the schedule's alerts whose messages do not arrive. */
export function failingChannels(
  { alerts }: ScheduleView,
  channels: readonly ChannelView[],
): readonly ChannelView[] {
  return channels.filter(({ name, error }) => error !== null && alerts?.to.includes(name));
}

/** The task of a schedule in one line. */
function templateText(task: TemplateView): string {
  const imported = importedCommand(task);
  return commandText(task.type, imported ? { DEFAULT_COMMAND: imported } : task.environment);
}

/** The command of a schedule, line by line. */
export function scriptText(task: TemplateView): string {
  return commandLines(importedCommand(task) ?? task.environment["DEFAULT_COMMAND"] ?? "");
}

/** What a schedule runs, as far as the caller may see it. */
export function scheduledText(schedule: ScheduleView): string {
  return schedule.private ? privateName : templateText(schedule.task);
}

/** More names would not fit in a warning. */
const schedulesNamedMax = 10;

/** One phrase for each type or channel that schedules would lose with some nodes. */
export function scheduleLossTexts({ scheduleLosses = [] }: RemovalPreview): readonly string[] {
  return scheduleLosses.map(({ kind, name, schedules }) => {
    const rest = schedules.length - schedulesNamedMax;
    const names =
      schedules.slice(0, schedulesNamedMax).join(", ") + (rest > 0 ? ` and ${rest} more` : "");
    return `the ${schedules.length === 1 ? "schedule" : "schedules"} ${names} would lose the ${kind} ${name}`;
  });
}
