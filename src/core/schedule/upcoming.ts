// The ticks that lie ahead, of stored schedules and of an expression that is not stored yet.

import { rfc3339 } from "../rfc3339.ts";
import type { ScheduleDefinition } from "../spec/schedule-definition.ts";
import { anchorOf, hasSameTiming } from "./change.ts";
import type { Schedule } from "./schedule.ts";
import { firstTicks, type NextTick, ticksOf, timingOf } from "./ticks.ts";
import type { Timetable, Timing } from "./timetable.ts";

interface CalendarFacts {
  readonly now: number;
  timetable(timing: Timing): Timetable;
}

export interface PreviewRequest extends Pick<
  ScheduleDefinition,
  "when" | "timezone" | "startAt" | "endAt"
> {
  readonly name: string;
  readonly count: number;
}

export interface PreviewView {
  readonly description: string;
  readonly next: readonly string[];
}

/** The ticks that a schedule would have if it were saved now. @throws FIELD_INVALID */
export function previewOf(
  { name, count, ...definition }: PreviewRequest,
  stored: Schedule | undefined,
  facts: CalendarFacts,
): PreviewView {
  const isKept = stored !== undefined && hasSameTiming(stored.definition, definition);
  const anchor = isKept ? stored.anchor : anchorOf(definition, facts.now);
  const { when, timezone } = definition;
  const timetable = facts.timetable({ when, timezone, seed: name, anchor });
  const ticks = firstTicks(ticksOf({ definition }, timetable), facts.now, Infinity, count);
  return { description: timetable.describe(), next: ticks.map(rfc3339) };
}

export interface UpcomingRequest {
  readonly withinMs: number;
  readonly stepMs: number;
  readonly limit: number;
}

export interface UpcomingTicks {
  readonly name: string;
  /** The first tick of each step. */
  readonly ticks: readonly string[];
  /** Whether some step has more ticks than the one that is listed. */
  readonly isDense: boolean;
}

export interface UpcomingView {
  readonly from: string;
  readonly to: string;
  /** In seconds. Steps begin at whole multiples of it in Unix time. */
  readonly step: number;
  /** How many schedules have a tick in the period, including those beyond the limit. */
  readonly total: number;
  /** The soonest first. */
  readonly schedules: readonly UpcomingTicks[];
}

/** The work depends on the number of steps, however many ticks the schedules have. */
export function upcomingOf(
  schedules: readonly { readonly name: string; readonly value: Schedule }[],
  { withinMs, stepMs, limit }: UpcomingRequest,
  facts: CalendarFacts,
): UpcomingView {
  const until = facts.now + withinMs;
  const due = schedules.flatMap(({ name, value }) => {
    if (value.paused) return [];
    const timetable = facts.timetable(timingOf(name, value));
    const next = ticksOf(value, timetable);
    const first = next(Math.max(facts.now, timetable.instant(value.cursor)));
    return first === undefined || first > until ? [] : [{ name, next, first }];
  });
  return {
    from: rfc3339(facts.now),
    to: rfc3339(until),
    step: stepMs / 1_000,
    total: due.length,
    schedules: due
      .toSorted((a, b) => a.first - b.first)
      .slice(0, limit)
      .map(({ name, next, first }) => ({ name, ...firstOfEachStep(next, first, until, stepMs) })),
  };
}

function firstOfEachStep(
  next: NextTick,
  first: number,
  until: number,
  stepMs: number,
): Omit<UpcomingTicks, "name"> {
  const ticks: string[] = [];
  let isDense = false;
  for (let tick = first; tick <= until;) {
    ticks.push(rfc3339(tick));
    const stepEnd = Math.min(until, tick - (tick % stepMs) + stepMs - 1);
    isDense ||= (next(tick) ?? Infinity) <= stepEnd;
    tick = next(stepEnd) ?? Infinity;
  }
  return { ticks, isDense };
}
