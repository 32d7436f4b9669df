import {
  adviseOnDuration,
  durationAdvice,
  formatDuration,
  parseDuration,
} from "../../core/duration.ts";
import { limits } from "../../core/limits.ts";
import {
  adviseOnTime,
  midnightUtc,
  parseTime,
  parseWeekday,
  secondsOf,
  splitTime,
  type TimeParts,
} from "../../core/parse-time.ts";
import { invalidFlag } from "./read-flag.ts";

export interface TimeContext {
  /** Unix milliseconds. */
  readonly now: number;
  /** Which way a duration counts, and whether `17:00` or `monday` is the next one or the last. */
  readonly direction: "future" | "past";
  /** The zone of times that have no offset. The default is this machine's. */
  readonly offsetAt?: OffsetAt;
  /** The time ends an inclusive range, so a day without a clock time means the end of that day. */
  readonly isEnd?: boolean;
}

/** A zone's offset from UTC at an instant, in milliseconds. */
type OffsetAt = (time: number) => number;

const dayMs = 86_400_000;
const dayOffsets: ReadonlyMap<string, number> = new Map([
  ["yesterday", -1],
  ["today", 0],
  ["tomorrow", 1],
]);
const advice = {
  future:
    "use a time such as 17:00, 'tomorrow 9:00', '2027-01-05 09:00' or 2027-01-05T09:00:00Z, or a duration such as 2h",
  past: "use a time such as 17:00, yesterday, 2026-12-01 or 2026-12-01T09:00:00Z, or a duration such as 30d",
};

/** Returns milliseconds. @throws COMMAND_INVALID */
export function readDurationFlag(flag: string, text: string): number {
  const ms = parseDuration(text);
  if (ms === undefined) throw invalidFlag(flag, text, adviseOnDuration(text));
  return ms;
}

/**
 * Like {@link readTimeFlag}, and prints the result on stderr if it depends on the current time or
 * on this machine's time zone.
 */
export function resolveTimeFlag(flag: string, text: string, context: TimeContext): number {
  const time = readTimeFlag(flag, text, context);
  const { date, offsetMinutes } = splitTime(text) ?? {};
  const isExact =
    secondsOf(text) !== undefined || (date !== undefined && offsetMinutes !== undefined);
  if (isExact) return time;
  const distance = formatDuration(Math.abs(time - context.now));
  const relative = time > context.now ? `in ${distance}` : `${distance} ago`;
  process.stderr.write(`${flag} is ${localText(time)} (${relative})\n`);
  return time;
}

/**
 * Parses a time as people type it into unix milliseconds. A time without a zone is local, and a
 * day without a clock time means the start of that day.
 *
 * @throws COMMAND_INVALID, also for a local time that a clock change skips or repeats
 */
export function readTimeFlag(flag: string, text: string, context: TimeContext): number {
  const seconds = secondsOf(text);
  if (seconds !== undefined) {
    const time = parseTime(seconds);
    if (time === undefined)
      throw invalidFlag(flag, text, adviseOnNumber(text.trim(), seconds, context));
    return time;
  }
  const parts = splitTime(spelledOut(text, context));
  const [time, repeat] = (parts && instantsOf(parts, context)) ?? [
    relativeTime(text, context) ?? NaN,
  ];
  if (time === undefined) {
    throw invalidFlag(
      flag,
      text,
      "the clocks skip that local time, so choose an earlier or later one",
    );
  }
  if (repeat !== undefined) {
    const choices = [time, repeat].map((at) => `'${localText(at, context.offsetAt)}'`).join(" or ");
    throw invalidFlag(flag, text, `the clocks repeat that local time, so write ${choices}`);
  }
  if (!Number.isNaN(time)) return time;
  const onDuration = adviseOnDuration(text);
  const isDuration = onDuration !== durationAdvice && !text.includes(":");
  throw invalidFlag(
    flag,
    text,
    adviseOnTime(text, isDuration ? onDuration : advice[context.direction]),
  );
}

/** Reads the time of a filter, where `2h` means two hours ago. @throws COMMAND_INVALID */
export function readPastTime(flag: string, text: string): number {
  return readTimeFlag(flag, text, { now: Date.now(), direction: "past" });
}

/** A past month means its first day, which would be wrong as the end of an inclusive range. */
function spelledOut(text: string, { direction, isEnd }: TimeContext): string {
  if (direction === "past" && !isEnd && /^\d{4}-\d\d$/.test(text)) return `${text}-01`;
  return text.replace(/\bnoon\b/i, "12:00").replace(/^midnight$/i, "00:00");
}

function adviseOnNumber(text: string, seconds: number, { direction }: TimeContext): string {
  if (seconds >= limits.unixSecondsMax) return adviseOnTime(seconds, advice[direction]);
  const clock = text.replace(
    /^(\d\d?)(\d\d)?$/,
    (_all, hour, minute = "00") => `${hour}:${minute}`,
  );
  const date = text.replace(/^(\d{4})(\d\d)(\d\d)$/, "$1-$2-$3");
  const meant = [
    ...(splitTime(clock)?.clockMs === undefined ? [] : [clock]),
    splitTime(date)?.date === undefined ? `${seconds}s` : date,
  ];
  return `as unix seconds that is in the early 1970s; did you mean ${meant.join(" or ")}?`;
}

function relativeTime(given: string, { now, direction }: TimeContext): number | undefined {
  const text = given.trim();
  if (text.toLowerCase() === "now") return now;
  // With colons it is a clock time, even if it is not a valid one.
  if (text.includes(":")) return undefined;
  const ahead = text.replace(/^(?:in |\+)/i, "");
  const back = text.replace(/^-| ago$/i, "");
  const isBack = ahead === text && (back !== text || direction === "past");
  const ms = parseDuration(isBack ? back : ahead);
  return ms === undefined ? undefined : now + (isBack ? -ms : ms);
}

/**
 * The instants that match: none if a clock change skips the time, and two if it repeats it.
 * Undefined if the parts name no day. A wall time below is a clock reading encoded as if it were
 * UTC.
 */
function instantsOf(
  parts: TimeParts,
  { now, direction, offsetAt = localOffsetMs, isEnd = false }: TimeContext,
): readonly number[] | undefined {
  const { dayText, date, clockMs, offsetMinutes } = parts;
  const offsetMs = offsetMinutes === undefined ? undefined : offsetMinutes * 60_000;
  const on = (midnight: number): readonly number[] => {
    if (clockMs === undefined) {
      return [isEnd ? startOfDay(midnight + dayMs, offsetAt) - 1 : startOfDay(midnight, offsetAt)];
    }
    return offsetMs === undefined
      ? localInstants(midnight + clockMs, offsetAt)
      : [midnight + clockMs - offsetMs];
  };
  if (date !== undefined) return on(midnightUtc(date));
  const wallNow = now + (offsetMs ?? offsetAt(now));
  const today = Math.floor(wallNow / dayMs) * dayMs;
  const days = dayOffsets.get(dayText);
  if (days !== undefined) return on(today + days * dayMs);
  const weekday = parseWeekday(dayText);
  if (weekday === undefined && (dayText !== "" || clockMs === undefined)) return undefined;
  const step = direction === "future" ? dayMs : -dayMs;
  const fits = (midnight: number): boolean =>
    (midnight + (clockMs ?? 0) - wallNow) * step >= 0 &&
    (weekday === undefined || new Date(midnight).getUTCDay() === weekday);
  const nearest = Array.from({ length: 8 }, (_, index) => today + index * step).find(fits);
  return nearest === undefined ? undefined : on(nearest);
}

/** Tries the offsets from a day before and a day after, which differ around a clock change. */
function localInstants(wall: number, offsetAt: OffsetAt): readonly number[] {
  const offsets = new Set([offsetAt(wall - dayMs), offsetAt(wall + dayMs)]);
  return [...offsets]
    .map((offset) => wall - offset)
    .filter((time) => time + offsetAt(time) === wall);
}

/** In some zones the clocks skip midnight. The day then starts at the change. */
function startOfDay(midnight: number, offsetAt: OffsetAt): number {
  return localInstants(midnight, offsetAt)[0] ?? midnight - offsetAt(midnight - dayMs);
}

function localOffsetMs(time: number): number {
  return Math.round(-new Date(time).getTimezoneOffset() * 60_000);
}

/** Such as `2027-01-05 09:00:00 +01:00`, which {@link readTimeFlag} accepts. */
function localText(time: number, offsetAt: OffsetAt = localOffsetMs): string {
  const offsetMs = offsetAt(time);
  const wall = new Date(time + offsetMs).toISOString().slice(0, 19).replace("T", " ");
  const offset = new Date(Math.abs(offsetMs)).toISOString().slice(11, 16);
  return `${wall} ${offsetMs < 0 ? "-" : "+"}${offset}`;
}
