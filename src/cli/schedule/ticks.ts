import { timetable } from "../../calendar/calendar.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { Timetable } from "../../core/schedule/timetable.ts";

/** Up to `count` ticks strictly after `after`. */
export function ticksAfter(table: Timetable, after: number, count: number): number[] {
  const ticks: number[] = [];
  for (let tick = table.next(after); tick !== undefined; tick = table.next(tick)) {
    if (ticks.push(tick) >= count) break;
  }
  return ticks;
}

/** RFC 3339 in UTC, with milliseconds only if there are any. */
export function utcText(instant: number): string {
  return rfc3339(instant).replace(".000Z", "Z");
}

/** Returns the zone's offset from UTC at an instant, in milliseconds. */
export function offsetIn(timezone: string): (instant: number) => number {
  const clock = timetable({ when: "@daily", timezone, seed: "", anchor: 0 });
  return (instant) => clock.nominal(instant).wall - instant;
}

const weekdays = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"];

/** An instant on the zone's wall clock, such as `Fri 2027-01-08 00:00:00 +01:00`. */
export function wallText(instant: number, timezone: string): string {
  const wall = instant + offsetIn(timezone)(instant);
  const offset = `${wall < instant ? "-" : "+"}${rfc3339(Math.abs(wall - instant)).slice(11, 16)}`;
  const time = utcText(wall).replace("T", " ").replace("Z", "");
  return `${weekdays[new Date(wall).getUTCDay()]} ${time} ${offset}`;
}
