import { Cron } from "croner";

import { limits } from "../core/limits.ts";
import { createCache } from "./cache.ts";
import {
  fields,
  lastOf,
  parseField,
  type Field,
  type FieldSource,
  type FieldValues,
} from "./cron-field.ts";
import { invalidWhen } from "./refusal.ts";
import type { Ticks } from "./ticks.ts";
import { changeBetween, dayMs, instantIn, type Zone } from "./zone.ts";

interface Expression {
  readonly seconds: readonly number[];
  readonly minutes: readonly number[];
  readonly hours: readonly number[];
  readonly dates: Dates;
  /** The minute or the hour begins with `*`. Debian's cron lets such a job follow real time. */
  readonly isWildcard: boolean;
  /** Set on first use. */
  description?: string;
}

/** The last three fields, for croner. */
interface Dates {
  readonly pattern: string;
  /** A date must match both day fields, and not only one of them. */
  readonly domAndDow: boolean;
}

const everyDay = "* * *";
const expressions = createCache<Expression>(limits.expressionsCachedMax);
const datePatterns = createCache<Cron>(limits.datePatternsCachedMax);

/** The ticks of a cron expression with five or six fields. @throws FIELD_INVALID */
export function cronTicks(source: FieldSource, zone: Zone): Ticks {
  const { when, seed } = source;
  const key = /(?:^|[\s,])[h?]/i.test(when) ? `${when}\0${seed}` : when;
  const expression = expressions(key, () => parseExpression(source));
  const next = expression.isWildcard ? nextInRealTime : nextFixedTime;
  return {
    zone,
    next: (after) => next((wall) => wallAfter(expression, wall), zone, after),
    describe: () => (expression.description ??= inWords(expression)),
  };
}

/** Wall times go in and come out as if they were UTC. */
function cronOf(times: string, { pattern, domAndDow }: Dates): Cron {
  return new Cron(`${times} ${pattern}`, { utcOffset: 0, mode: "6-part", domAndDow });
}

function inWords({ seconds, minutes, hours, dates }: Expression): string {
  const times = [
    listOf(fields.second, seconds),
    listOf(fields.minute, minutes),
    listOf(fields.hour, hours),
  ];
  const sentence = cronOf(times.join(" "), dates).describe() ?? "";
  const words = sentence.replace(/^At every/, "every").replace(/\.$/, "");
  const daily = dates.pattern === everyDay && /^At \d/.test(words) ? " every day" : "";
  return `${words.charAt(0).toLowerCase()}${words.slice(1)}${daily}`;
}

/**
 * croner finds only the date. Its objects are large, and this way schedules that differ only in
 * their time of day share one.
 */
function wallAfter(expression: Expression, wall: number): number | undefined {
  const today = Math.floor(wall / dayMs) * dayMs;
  const laterToday = timeAfter(expression, wall - today);
  const date = dateFrom(expression.dates, laterToday === undefined ? today + dayMs : today);
  if (date === undefined) return undefined;
  return date + ((date === today ? laterToday : timeAfter(expression, -1)) ?? 0);
}

/** The first matching midnight at or after `midnight`. */
function dateFrom(dates: Dates, midnight: number): number | undefined {
  if (dates.pattern === everyDay) return midnight;
  const cron = datePatterns(`${dates.pattern} ${dates.domAndDow}`, () => cronOf("0 0 0", dates));
  return cron.nextRun(new Date(midnight - 1_000))?.getTime();
}

/** The first matching time of day after `clockMs`, in milliseconds since midnight. */
function timeAfter({ hours, minutes, seconds }: Expression, clockMs: number): number | undefined {
  for (const hour of hours) {
    if ((hour + 1) * 3_600_000 <= clockMs) continue;
    for (const minute of minutes) {
      const startMs = (hour * 60 + minute) * 60_000;
      if (startMs + 60_000 <= clockMs) continue;
      const second = seconds.find((candidate) => startMs + candidate * 1_000 > clockMs);
      if (second !== undefined) return startMs + second * 1_000;
    }
  }
  return undefined;
}

type NextWall = (wall: number) => number | undefined;

/** Runs once in a repeated hour, and at the change if its time is skipped. */
function nextFixedTime(nextWall: NextWall, zone: Zone, after: number): number | undefined {
  let wall = nextWall(after + zone.offsetAt(after));
  for (; wall !== undefined; wall = nextWall(wall)) {
    const tick = instantIn(zone, { wall });
    if (tick > after) return tick;
  }
  return undefined;
}

/** Longer than any change of the clocks, and shorter than the time between two of them. */
const windowMs = 2 * dayMs;

/** Runs whenever the wall clock matches: twice in a repeated hour, and not in a skipped one. */
function nextInRealTime(nextWall: NextWall, zone: Zone, after: number): number | undefined {
  for (let earliest = after + 1; ;) {
    const offset = zone.offsetAt(earliest);
    const wall = nextWall(earliest - 1 + offset);
    if (wall === undefined) return undefined;
    const tick = wall - offset;
    const end = Math.min(tick, earliest + windowMs);
    const change = changeBetween(zone, earliest, end);
    if (change === undefined && end === tick) return tick;
    // Only a change near the start or near the tick can move the tick.
    earliest = change ?? Math.max(end, tick - windowMs);
  }
}

function parseExpression(source: FieldSource): Expression {
  const [second = "", minute = "", hour = "", ...dates] = sixFields(source.when);
  return {
    seconds: parseField(source, fields.second, second).numbers,
    minutes: parseField(source, fields.minute, minute).numbers,
    hours: parseField(source, fields.hour, hour).numbers,
    dates: parseDates(source, dates),
    isWildcard: [minute, hour].some((text) => /^(?:\*|h\/)/i.test(text)),
  };
}

/** croner searches up to the year 9999. From here it sees every kind of year, and ends soon. */
const lastDecades = Date.UTC(9960, 0, 1);

function parseDates(source: FieldSource, texts: readonly string[]): Dates {
  const [day = "", month = "", weekday = ""] = texts;
  const days = parseField(source, fields.day, day);
  const months = parseField(source, fields.month, month);
  const weekdays = parseField(source, fields.weekday, weekday);
  // Debian's rule: a date must match both day fields if one begins with `*`, and else either.
  const domAndDow = day.startsWith("*") || weekday.startsWith("*");
  if (domAndDow) assertDayExists(source.when, days, months);
  const dom = listOf(fields.day, days.numbers, days.relative);
  const dow = listOf(fields.weekday, weekdays.numbers, weekdays.relative);
  const monthList = listOf(fields.month, months.numbers);
  const hasStar = dom === "*" || dow === "*";
  const pattern = hasStar && !domAndDow ? `* ${monthList} *` : `${dom} ${monthList} ${dow}`;
  const dates = { pattern, domAndDow };
  if (domAndDow && !hasStar && dateFrom(dates, lastDecades) === undefined) {
    const problem = "no date matches both the day-of-month and the day-of-week; set one to *";
    throw invalidWhen(source.when, problem, { cronField: fields.day.name });
  }
  return dates;
}

/** Adds the seconds if they are missing, and replaces each `?` with `H` or `*`. */
function sixFields(when: string): string[] {
  const given = when.split(/\s+/).filter((text) => text !== "");
  if (given.length !== 5 && given.length !== 6) throw invalidWhen(when, adviseOnCount(given));
  const texts = given.length === 5 ? ["0", ...given] : given;
  const isHourHashed = /^[h?]/i.test(texts[2] ?? "");
  return Object.values<Field>(fields).map((field, index) => {
    const text = texts[index] ?? "";
    if (text !== "?") return text;
    if (index < 3) return "H";
    if (field !== fields.month && isHourHashed) return "H";
    if (field !== fields.month && given.length === 6) return "*";
    const advice = "write * for every value, or H for one that is derived from the name";
    throw invalidWhen(when, `? in the ${field.name} is ambiguous; ${advice}`, {
      cronField: field.name,
    });
  });
}

function adviseOnCount(given: readonly string[]): string {
  const count = `it has ${given.length} ${given.length === 1 ? "field" : "fields"}`;
  const forms = 'as in "30 2 * * *", 6 with seconds first, "@daily", "@every 90s" or "@at TIME"';
  const year = given.length === 7 ? "there is no year field, so " : "";
  return `${count}; ${year}use 5 (minute, hour, day-of-month, month, day-of-week) ${forms}`;
}

const longestMonths = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

function assertDayExists(when: string, days: FieldValues, months: FieldValues): void {
  const longest = Math.max(...months.numbers.map((month) => longestMonths[month - 1] ?? 0));
  const relative = days.relative.map((day) => (day.startsWith("L") ? 1 : Number(day.slice(0, -1))));
  const first = Math.min(...days.numbers, ...relative);
  if (first <= longest) return;
  const advice = `use 1 to ${longest}, or L for the last day`;
  const problem = `the day-of-month ${first} never comes in that month; ${advice}`;
  throw invalidWhen(when, problem, { cronField: fields.day.name });
}

/** croner gets only plain lists, so that its own syntax rules do not matter. */
function listOf(
  field: Field,
  numbers: readonly number[],
  relative: readonly string[] = [],
): string {
  const isAll = numbers.length === lastOf(field) - field.min + 1;
  return isAll ? "*" : [...relative, ...numbers].join(",");
}
