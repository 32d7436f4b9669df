import { adviseOnDuration, parseDuration } from "../core/duration.ts";
import { limits } from "../core/limits.ts";
import { adviseOnTime, midnightUtc, parseTime, secondsOf, splitTime } from "../core/parse-time.ts";
import { invalidWhen, quoted } from "./refusal.ts";
import type { Ticks } from "./ticks.ts";
import { dayMs, fixedZone, instantIn, utc, type Zone } from "./zone.ts";

/** `@every DURATION`. Ticks count from `anchor` in elapsed time. */
export function everyTicks(when: string, duration: string, anchor: number): Ticks {
  const intervalMs = parseDuration(duration);
  if (intervalMs === undefined) {
    const problem = `${quoted(duration)} is not a duration; ${adviseOnDuration(duration)}`;
    throw invalidWhen(when, problem);
  }
  if (intervalMs < limits.scheduleIntervalMsMin) {
    throw invalidWhen(when, 'the interval is too short; the shortest is "@every 1s"');
  }
  return {
    zone: utc,
    next: (after) => anchor + (Math.floor((after - anchor) / intervalMs) + 1) * intervalMs,
    describe: () => `every ${inWords({ months: 0, days: 0, elapsedMs: intervalMs })}`,
  };
}

/** `@at TIME`. */
export function atTicks(when: string, time: string, zone: Zone): Ticks {
  const start = parseStart(when, time, zone);
  return {
    zone: start.ownZone === undefined ? zone : utc,
    next: (after) => (start.instant > after ? start.instant : undefined),
    describe: () => `once, at ${wallInWords(zone, start.instant)}`,
  };
}

interface Start {
  readonly instant: number;
  /** The time as it was written, even if a clock change skips it. */
  readonly wall: number;
  /** The offset that was written, if any. */
  readonly ownZone: Zone | undefined;
}

function parseStart(when: string, text: string, zone: Zone): Start {
  const unixMs = secondsOf(text) === undefined ? undefined : parseTime(text);
  if (unixMs !== undefined) return { instant: unixMs, wall: unixMs, ownZone: utc };
  const { date, clockMs = 0, offsetMinutes } = splitTime(text) ?? {};
  if (date === undefined) {
    const advice = adviseOnTime(text, "write it like 2027-01-31T09:00 or 2027-01-31T09:00:00Z");
    throw invalidWhen(when, `${quoted(text)} is not a time; ${advice}`);
  }
  const wall = midnightUtc(date) + clockMs;
  if (offsetMinutes === undefined) {
    return { instant: instantIn(zone, { wall }), wall, ownZone: undefined };
  }
  const offsetMs = offsetMinutes * 60_000;
  return { instant: wall - offsetMs, wall, ownZone: fixedZone(text, offsetMs) };
}

interface Period {
  readonly months: number;
  readonly days: number;
  readonly elapsedMs: number;
}

const repeatExample = "R5/2027-01-31T00:00:00Z/P1M";
const averageMonthMs = 30.436_875 * dayMs;

/**
 * An ISO 8601 repeating interval, `Rn/START/PERIOD`. Occurrence k is always computed from the
 * start, so a short month does not move later ones. Months and days follow the wall clock of the
 * zone. UTC stands for "no zone", and then the start's own offset applies.
 */
export function repeatTicks(when: string, zone: Zone): Ticks {
  const [, countText, startText, periodText] = /^R(\d*)\/([^/]+)\/([^/]+)$/i.exec(when) ?? [];
  if (countText === undefined || startText === undefined || periodText === undefined) {
    const advice = `write Rn/START/PERIOD, such as ${repeatExample}, or R/… to repeat forever`;
    throw invalidWhen(when, `it is not an ISO 8601 repeat; ${advice}`);
  }
  const count = countText === "" ? Infinity : Number(countText);
  const start = parseStart(when, startText, zone);
  const period = parsePeriod(when, periodText);
  const clock = zone === utc ? (start.ownZone ?? utc) : zone;
  const startWall =
    start.ownZone === undefined ? start.wall : start.instant + clock.offsetAt(start.instant);
  const isElapsed = period.months === 0 && period.days === 0;
  const occurrence = (index: number): number => {
    if (isElapsed || index === 0) return start.instant + index * period.elapsedMs;
    const wall = addMonths(startWall, index * period.months) + index * period.days * dayMs;
    return instantIn(clock, { wall }) + index * period.elapsedMs;
  };
  return {
    zone: isElapsed && start.ownZone !== undefined ? utc : zone,
    next(after) {
      let index = Math.max(0, Math.floor((after - start.instant) / averageMs(period)));
      while (index > 0 && occurrence(index - 1) > after) index -= 1;
      while (occurrence(index) <= after) index += 1;
      return index < count ? occurrence(index) : undefined;
    },
    describe() {
      const times = count === Infinity ? "" : `, ${count} ${count === 1 ? "time" : "times"}`;
      return `every ${inWords(period)} from ${wallInWords(zone, start.instant)}${times}`;
    },
  };
}

const periodPattern =
  /^P(?!$)(?:(\d+)Y)?(?:(\d+)M)?(?:(\d+)W)?(?:(\d+)D)?(?:T(?!$)(?:(\d+(?:[.,]\d+)?)H)?(?:(\d+(?:[.,]\d+)?)M)?(?:(\d+(?:[.,]\d+)?)S)?)?$/i;

function parsePeriod(when: string, text: string): Period {
  const match = periodPattern.exec(text);
  const refusal = (problem: string): Error =>
    invalidWhen(when, `the period ${quoted(text)} ${problem}`);
  if (match === null) throw refusal("is invalid; write it like P1M, P1D, PT1H or P1DT12H");
  const part = (index: number): number => Number(match[index]?.replace(",", ".") ?? 0);
  const period = {
    months: part(1) * 12 + part(2),
    days: part(3) * 7 + part(4),
    elapsedMs: Math.round(((part(5) * 60 + part(6)) * 60 + part(7)) * 1_000),
  };
  if (averageMs(period) < limits.scheduleIntervalMsMin)
    throw refusal("is too short; use PT1S or more");
  if (averageMs(period) > 1_200 * averageMonthMs) throw refusal("is too long; use P100Y or less");
  return period;
}

function averageMs({ months, days, elapsedMs }: Period): number {
  return months * averageMonthMs + days * dayMs + elapsedMs;
}

/** Moves a day that the new month lacks to the month's last. */
function addMonths(wall: number, months: number): number {
  const date = new Date(wall);
  const day = date.getUTCDate();
  date.setUTCMonth(date.getUTCMonth() + months + 1, 0);
  return date.setUTCDate(Math.min(day, date.getUTCDate()));
}

function inWords({ months, days, elapsedMs }: Period): string {
  const counts = {
    year: Math.floor(months / 12),
    month: months % 12,
    day: days,
    hour: Math.floor(elapsedMs / 3_600_000),
    minute: Math.floor(elapsedMs / 60_000) % 60,
    second: (elapsedMs % 60_000) / 1_000,
  };
  return Object.entries(counts)
    .filter(([, count]) => count > 0)
    .map(([unit, count]) => `${count} ${unit}${count === 1 ? "" : "s"}`)
    .join(" ")
    .replace(/^1 (\w+)$/, "$1");
}

function wallInWords(zone: Zone, instant: number): string {
  const wall = new Date(instant + zone.offsetAt(instant)).toISOString();
  return wall.replace("T", " ").replace(/(?::00)?\.000Z$|Z$/, "");
}
