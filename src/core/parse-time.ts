import { limits } from "./limits.ts";

/** A date in the Gregorian calendar. Months and days count from 1. */
export interface CalendarDate {
  readonly year: number;
  readonly month: number;
  readonly day: number;
}

/** A time as it was written. Each part can be missing. */
export interface TimeParts {
  /** The lower-case text that is left without the clock time and the zone, such as `tomorrow`. */
  readonly dayText: string;
  /** Set if `dayText` is a valid date. */
  readonly date: CalendarDate | undefined;
  /** Milliseconds since midnight. */
  readonly clockMs: number | undefined;
  /** Minutes east of UTC. */
  readonly offsetMinutes: number | undefined;
}

const secondsPattern = /^@?(\d+(?:\.\d+)?)$/;
const clockPattern =
  /(?<=^| |\dt)(?<hour>\d\d?)(?=:| ?[ap]m)(?::(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d{1,9}))?)?)?(?: ?(?<half>[ap])m)?(?: ?(?<zone>z|(?:utc|gmt)?[+-]\d\d(?::?\d\d)?|utc|gmt))?(?= |$)/;
/** ISO 8601 without separators: `20270105T090000Z`. */
const basicFormat = /^(\d{4})(\d\d)(\d\d)t(\d\d)(\d\d)(\d\d)?/;

const monthNames =
  "january february march april may june july august september october november december".split(
    " ",
  );
const weekdayNames = "sunday monday tuesday wednesday thursday friday saturday".split(" ");

const datePatterns = [
  /^(?<year>\d{4})([-/.])(?<month>\d\d?)\2(?<day>\d\d?)$/,
  /^(?:(?<weekday>[a-z]+),? )?(?<day>\d\d?)[ -](?<month>[a-z]+),?[ -](?<year>\d{4})$/,
  /^(?:(?<weekday>[a-z]+),? )?(?<month>[a-z]+) (?<day>\d\d?),? (?<year>\d{4})$/,
];

/** Advice for error messages about an invalid time. */
export const timeAdvice =
  "use RFC 3339 with a time zone, such as 2026-11-24T10:00:00Z, or unix seconds";

/**
 * Parses a time that means the same on every machine into unix milliseconds: unix seconds, a date
 * and time with a zone, or a date alone, which is midnight UTC. Returns undefined for anything
 * else, such as an impossible date, a missing zone, unix milliseconds or a small number other than
 * 0.
 */
export function parseTime(given: string | number): number | undefined {
  const seconds = secondsOf(given);
  if (seconds !== undefined) {
    const isTime = seconds >= limits.unixSecondsMin && seconds < limits.unixSecondsMax;
    return isTime || seconds === 0 ? Math.round(seconds * 1_000) : undefined;
  }
  const { date, clockMs, offsetMinutes } = splitTime(String(given)) ?? {};
  if (date === undefined || (clockMs !== undefined && offsetMinutes === undefined))
    return undefined;
  return midnightUtc(date) + (clockMs ?? 0) - (offsetMinutes ?? 0) * 60_000;
}

/** The value of a number or a numeric string. */
export function secondsOf(given: string | number): number | undefined {
  if (typeof given === "number") return given;
  const digits = secondsPattern.exec(given.trim())?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** Explains why a time is rejected. Returns `advice` if there is no more specific cause. */
export function adviseOnTime(given: string | number, advice: string = timeAdvice): string {
  const seconds = secondsOf(given);
  if (seconds !== undefined) return adviseOnNumber(seconds, advice);
  const { dayText = "", date, clockMs, offsetMinutes } = splitTime(String(given)) ?? {};
  if (/^\d\d?([-/.])\d\d?\1(?:\d\d){1,2}$/.test(dayText)) {
    return "the order of day and month is ambiguous, so write the date as YYYY-MM-DD";
  }
  if (date === undefined && /^\d{4}-\d\d-\d\d$/.test(dayText)) return "that date does not exist";
  if (date !== undefined && clockMs !== undefined && offsetMinutes === undefined) {
    return "it has no time zone, so add Z for UTC or an offset such as +01:00";
  }
  if (/ (?!utc|gmt)[a-z]{1,3}[sde]t\b/.test(dayText)) {
    return "time zone abbreviations are ambiguous, so use UTC or an offset such as +01:00";
  }
  return advice;
}

function adviseOnNumber(seconds: number, advice: string): string {
  if (seconds >= limits.unixSecondsMax) return `it is too large for unix seconds; ${advice}`;
  if (!(seconds > 0)) return advice;
  const dashed = String(seconds).replace(/^(\d{4})(\d\d)(\d\d)$/, "$1-$2-$3");
  const meant =
    readDate(dashed) === undefined
      ? `for ${seconds} seconds from now, add the current unix time`
      : `for a date, write "${dashed}"`;
  return `as unix seconds it is in the early 1970s; ${meant}, or ${advice}`;
}

/** Separates the clock time and zone from the day. Undefined if either is out of range. */
export function splitTime(given: string): TimeParts | undefined {
  const trimmed = given.trim();
  if (trimmed.length > limits.valueCharactersMax) return undefined;
  const text = trimmed
    .toLowerCase()
    .replaceAll(/\s+/g, " ")
    .replace(basicFormat, (_all, ...parts: (string | undefined)[]) => {
      const [year, month, day, hour, minute, second = "00"] = parts;
      return `${year}-${month}-${day}t${hour}:${minute}:${second}`;
    });
  const clock = clockPattern.exec(text);
  if (clock?.groups === undefined) {
    return { dayText: text, date: readDate(text), clockMs: undefined, offsetMinutes: undefined };
  }
  const before = text.slice(0, clock.index).replace(/(?:(?<=\d)t|,? (?:at )?)$/, "");
  const dayText = (before + text.slice(clock.index + clock[0].length)).trim();
  const { zone } = clock.groups;
  const clockMs = readClock(clock.groups);
  const offsetMinutes = zone === undefined ? undefined : readOffset(zone);
  if (clockMs === undefined || (zone !== undefined && offsetMinutes === undefined))
    return undefined;
  return { dayText, date: readDate(dayText), clockMs, offsetMinutes };
}

function readClock(groups: Readonly<Record<string, string | undefined>>): number | undefined {
  const { half, fraction = "" } = groups;
  const [hour = 0, minute = 0, second = 0] = ["hour", "minute", "second"].map((name) =>
    Number(groups[name] ?? 0),
  );
  if (hour > 23 || minute > 59 || second > 60) return undefined;
  if (half !== undefined && (hour < 1 || hour > 12)) return undefined;
  const hours = half === undefined ? hour : (hour % 12) + (half === "p" ? 12 : 0);
  return (
    ((hours * 60 + minute) * 60 + second) * 1_000 + Number(fraction.padEnd(3, "0").slice(0, 3))
  );
}

function readOffset(zone: string): number | undefined {
  const [, sign, hours = "0", minutes = "0"] = /([+-])(\d\d):?(\d\d)?$/.exec(zone) ?? [];
  if (Number(hours) > 23 || Number(minutes) > 59) return undefined;
  return (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
}

function readDate(text: string): CalendarDate | undefined {
  const groups = datePatterns.map((pattern) => pattern.exec(text)?.groups).find(Boolean);
  if (groups === undefined) return undefined;
  const { year, month = "", day, weekday } = groups;
  const date = {
    year: Number(year),
    month: /^\d/.test(month) ? Number(month) : indexOfName(monthNames, month) + 1,
    day: Number(day),
  };
  if (!exists(date)) return undefined;
  return weekday === undefined || parseWeekday(weekday) === weekdayOf(date) ? date : undefined;
}

/** Sunday is 0. Accepts a lower-case English name, or at least its first three letters. */
export function parseWeekday(word: string): number | undefined {
  const index = indexOfName(weekdayNames, word);
  return index < 0 ? undefined : index;
}

function indexOfName(names: readonly string[], word: string): number {
  return word.length < 3 ? -1 : names.findIndex((name) => name.startsWith(word));
}

/** 1 January 1970 was a Thursday. */
function weekdayOf(date: CalendarDate): number {
  return (((daysSince1970(date) + 4) % 7) + 7) % 7;
}

/** Unix milliseconds at the start of the date in UTC. */
export function midnightUtc(date: CalendarDate): number {
  return daysSince1970(date) * 86_400_000;
}

const monthLengths = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

function exists({ year, month, day }: CalendarDate): boolean {
  const isLeap = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);
  const length = month === 2 && isLeap ? 29 : monthLengths[month - 1];
  return length !== undefined && day >= 1 && day <= length;
}

/** Howard Hinnant's `days_from_civil` (2014). */
function daysSince1970({ year, month, day }: CalendarDate): number {
  const shiftedYear = month <= 2 ? year - 1 : year;
  const era = Math.floor(shiftedYear / 400);
  const yearOfEra = shiftedYear - era * 400;
  const dayOfYear = Math.floor((153 * (month > 2 ? month - 3 : month + 9) + 2) / 5) + day - 1;
  const dayOfEra =
    yearOfEra * 365 + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100) + dayOfYear;
  return era * 146_097 + dayOfEra - 719_468;
}
