import { crontabDriverName } from "../../core/driver/names.ts";
import { hasTags } from "../../core/placement/eligible.ts";
import { runsAsUnderCron } from "../../core/schedule/cron-driver.ts";
import { parseHours } from "../../core/schedule/imported.ts";
import {
  isAlways,
  type ScheduleDefinition,
  type TaskTemplate,
} from "../../core/spec/schedule-definition.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { Members } from "../membership/members.ts";

/**
 * The task that a schedule submits. An imported job gets its driver here and not from the import,
 * so that every stored job gets it, whenever it was imported.
 */
export function taskToSubmit(members: Members, definition: ScheduleDefinition): TaskTemplate {
  const { task } = definition;
  if (isAlways(definition)) return task;
  if (!runsAsUnderCron(definition)) return task;
  const isOffered = members.all().some(({ member, status }) => {
    const jobs = member.drivers?.find(({ name }) => name === crontabDriverName)?.jobs;
    return status !== "retired" && jobs !== undefined && hasTags(task.tags, new Set(jobs.tags));
  });
  return isOffered ? { ...task, driver: crontabDriverName } : task;
}

/** Cron ignores `START_HOURS_RANGE`. Only anacron's jobs catch up. */
export function withHours(spec: TaskSpec, { catchUp, timezone }: ScheduleDefinition): TaskSpec {
  const hours = parseHours(spec.environment["START_HOURS_RANGE"]);
  const isAnacron = spec.driver === crontabDriverName && catchUp !== "none";
  const isLimited = isAnacron && hours !== undefined && hours.to - hours.from < 24;
  return isLimited ? { ...spec, hours: { ...hours, timezone } } : spec;
}
