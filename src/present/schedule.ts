import type { RemovalPreview } from "../core/membership/removal.ts";
import { importedCommand } from "../core/schedule/imported.ts";
import { hasTicks } from "../core/schedule/schedule.ts";
import type { ScheduleView, TemplateView } from "../core/schedule/view.ts";
import { commandText, privateName } from "./task-name.ts";

export function dependsOnZone({ when }: Pick<ScheduleView, "when">): boolean {
  return hasTicks({ when }) && !/^@every\b/i.test(when);
}

/** The next ticks, or none if the schedule is not expected to handle them. */
export function expectedTicks({ state, cause, next }: ScheduleView): readonly string[] {
  return state === "HELD" || cause === "overdue" ? [] : next;
}

/** What to do about a HELD schedule. An older node sends no advice. */
export function adviceFor({ state, advice, voters }: ScheduleView): readonly string[] {
  if (state !== "HELD") return [];
  return (
    advice ?? [
      `It needs a quorum of its voters: ${voters.join(", ")}. Start those that are off.`,
      "If they will not return: blanket recover NODE...",
    ]
  );
}

/** The task of a schedule in one line. */
export function templateText(task: TemplateView): string {
  const imported = importedCommand(task);
  return commandText(task.type, imported ? { DEFAULT_COMMAND: imported } : task.environment);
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
