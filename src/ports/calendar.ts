import type { Timetable, Timing } from "../core/schedule/timetable.ts";

/** Interprets the expressions and time zones of schedules. */
export interface Calendar {
  /** @throws FIELD_INVALID with details.field "when" or "timezone" */
  timetable(timing: Timing): Timetable;
}
