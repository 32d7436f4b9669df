import { firstPassing } from "../sorted-list.ts";
import type { ScheduleDefinition } from "../spec/schedule-definition.ts";
import type { Schedule } from "./schedule.ts";
import type { Timetable, Timing } from "./timetable.ts";

/** Returns the first tick strictly after a time. */
export type NextTick = (after: number) => number | undefined;

export function timingOf(
  name: string,
  { definition: { when, timezone }, anchor }: Pick<Schedule, "definition" | "anchor">,
): Timing {
  return { when, timezone, seed: name, anchor };
}

/** The timetable's ticks between the schedule's start and end times. */
export function ticksOf(
  { definition }: { readonly definition: Pick<ScheduleDefinition, "startAt" | "endAt"> },
  timetable: Timetable,
): NextTick {
  const { startAt = -Infinity, endAt = Infinity } = definition;
  return (after) => {
    const tick = timetable.next(Math.max(after, startAt - 1));
    return tick !== undefined && tick <= endAt ? tick : undefined;
  };
}

/** The first `count` ticks in (after, until]. */
export function firstTicks(next: NextTick, after: number, until: number, count: number): number[] {
  const ticks: number[] = [];
  while (ticks.length < count) {
    const tick = next(ticks.at(-1) ?? after);
    if (tick === undefined || tick > until) break;
    ticks.push(tick);
  }
  return ticks;
}

/** The last `count` ticks in (after, until], oldest first. The range may hold millions of ticks. */
export function lastTicks(next: NextTick, after: number, until: number, count: number): number[] {
  const all = firstTicks(next, after, until, count + 1);
  if (all.length <= count) return all;
  const hasFewLeft = (at: number) => firstTicks(next, at, until, count + 1).length <= count;
  return firstTicks(next, firstPassing(after + 1, until, hasFewLeft), until, count);
}
