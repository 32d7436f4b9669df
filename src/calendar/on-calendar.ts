// systemd's calendar events, as in `OnCalendar=`. They are refused, with the expression to write.
// @see systemd.time(7)

import { type BlanketError, orUndefined } from "../core/errors.ts";
import { fields } from "./cron-field.ts";
import { cronTicks } from "./cron.ts";
import { invalidWhen } from "./refusal.ts";
import { utc, zoneNamed } from "./zone.ts";

export type Equivalent =
  | { readonly kind: "expression"; readonly when: string; readonly timezone?: string }
  | { readonly kind: "none"; readonly reason: string };

const shorthands = new Map([
  ["minutely", "*:*"],
  ["hourly", "*:00"],
  ["daily", "00:00"],
  ["weekly", "mon"],
  ["monthly", "*-01"],
  ["quarterly", "01,04,07,10-01"],
  ["semiannually", "01,07-01"],
  ["semi-annually", "01,07-01"],
  ["yearly", "01-01"],
  ["annually", "01-01"],
]);

/** systemd's week begins on Monday. */
const week = [...fields.weekday.names.slice(1), "sunday"];
const weekday = `(?:${week.map((name) => `${name.slice(0, 3)}(?:${name.slice(3)})?`).join("|")})`;
const weekdayRange = String.raw`${weekday}(?:(?:\.\.|-)${weekday})?`;
const item = String.raw`\d+(?:\.\.\d+)?(?:/\d+)?`;
const list = String.raw`(?:\*|${item}(?:,${item})*)`;
const event = new RegExp(
  `^(?:(?<weekdays>${weekdayRange}(?:,${weekdayRange})*),? )?` +
    `(?:(?:(?<year>${list})-)?(?<month>${list})(?<from>[-~])(?<day>${list}) )?` +
    `(?:(?<hour>${list}):(?<minute>${list})(?::(?<second>${list}))? )?$`,
);

type Parts = Readonly<Record<string, string | undefined>>;

/** The expression with the same times. Undefined if the text is not in systemd's syntax. */
export function equivalentOf(text: string): Equivalent | undefined {
  const words = text
    .replace(/^\s*OnCalendar\s*=/i, "")
    .trim()
    .split(/\s+/);
  // A weekday, a date, a time and a zone. Any cron expression has more words.
  if (words.length > 4) return undefined;
  const timezone = words.length > 1 ? zoneIn(words.at(-1)) : undefined;
  const rest = (timezone === undefined ? words : words.slice(0, -1)).join(" ").toLowerCase();
  const parts = event.exec(`${shorthands.get(rest) ?? rest} `)?.groups;
  if (parts === undefined) return undefined;
  const found = (parts["year"] ?? "*") === "*" ? repeating(parts) : once(parts);
  return found.kind === "expression" && timezone ? { ...found, timezone } : found;
}

export function systemdRefusal(given: string, found: Equivalent): BlanketError {
  const problem = "this is systemd's calendar syntax";
  if (found.kind === "none")
    return invalidWhen(given, `${problem}, and has no cron equivalent: ${found.reason}`);
  const { when, timezone } = found;
  const zone = timezone === undefined ? "" : ` with the time zone ${timezone}`;
  return invalidWhen(given, `${problem}; write "${when}"${zone}`, {
    equivalent: when,
    ...(timezone !== undefined && { timezone }),
  });
}

function zoneIn(word = ""): string | undefined {
  return /^[a-z]/i.test(word) ? orUndefined(() => zoneNamed(word).name) : undefined;
}

function none(reason: string): Equivalent {
  return { kind: "none", reason };
}

const neverComes = none("a value is out of range, or the date never comes");

function repeating(parts: Parts): Equivalent {
  const { second = "0", minute = "0", hour = "0", month = "*" } = parts;
  const days = dayFields(parts);
  if ("kind" in days) return days;
  const seconds = cronField(second, fields.second);
  const when = [
    ...(seconds === "0" ? [] : [seconds]),
    cronField(minute, fields.minute),
    cronField(hour, fields.hour),
    days.day,
    cronField(month, fields.month),
    days.weekday,
  ].join(" ");
  const isValid = orUndefined(() => cronTicks({ when, seed: "" }, utc)) !== undefined;
  return isValid ? { kind: "expression", when } : neverComes;
}

function cronField(text: string, { min }: { readonly min: number }): string {
  const plain = text.replaceAll(/\d+/g, (digits) => String(Number(digits))).replaceAll("..", "-");
  return plain.replace(new RegExp(`^${min}(?=/\\d+$)`), "*");
}

/** Seven days that contain each weekday once, and cron's mark for a weekday among them. */
const weeksOfMonth = new Map([
  ["-1-7", "#1"],
  ["-8-14", "#2"],
  ["-15-21", "#3"],
  ["-22-28", "#4"],
  ["-29-31", "#5"],
  ["~7/1", "L"],
  ["~1-7", "L"],
]);

/** In systemd a date must match both day fields, and in cron only one. So one has to be `*`. */
function dayFields({
  weekdays,
  from = "-",
  day: given = "*",
}: Parts): { readonly day: string; readonly weekday: string } | Equivalent {
  const day = cronField(given, { min: from === "-" ? fields.day.min : 0 });
  const chosen = weekdaysIn(weekdays);
  if (chosen === undefined) return neverComes;
  if (given === "*") return { day, weekday: weekdayField(chosen) };
  if (chosen.length === week.length) {
    if (from === "-") return { day, weekday: "*" };
    if (day === "1") return { day: "L", weekday: "*" };
    return none("of the days before the end of a month, cron has only the last one, L");
  }
  const mark = weeksOfMonth.get(from + day);
  if (mark !== undefined)
    return { day: "*", weekday: chosen.map((index) => nameOf(index) + mark).join() };
  return none(
    "it needs both the weekday and the day to match, but cron needs only one; schedule the day, and test the weekday in the command",
  );
}

/** Ascending places in `week`. Undefined if a range runs backwards. */
function weekdaysIn(text = "mon..sun"): readonly number[] | undefined {
  const ranges = text.split(",").map((range) => {
    const [first = 0, last = first] = range
      .split(/\.\.|-/)
      .map((word) => week.findIndex((name) => name.startsWith(word)));
    return { first, last };
  });
  if (ranges.some(({ first, last }) => last < first)) return undefined;
  return [...week.keys()].filter((day) =>
    ranges.some(({ first, last }) => first <= day && day <= last),
  );
}

function nameOf(index: number): string {
  return week[index]?.slice(0, 3) ?? "";
}

/** Sunday begins cron's week, so it cannot end a range. */
function weekdayField(chosen: readonly number[]): string {
  if (chosen.length === week.length) return "*";
  const [first = 0] = chosen;
  const last = chosen.at(-1) ?? 0;
  const isRange = chosen.length > 2 && last - first === chosen.length - 1 && nameOf(last) !== "sun";
  return isRange ? `${nameOf(first)}-${nameOf(last)}` : chosen.map(nameOf).join();
}

function padded(texts: readonly string[]): readonly string[] {
  return texts.map((text) => text.padStart(2, "0"));
}

function once(parts: Parts): Equivalent {
  const { year = "", month = "", day = "", hour = "0", minute = "0", second = "0" } = parts;
  const isSingle = [month, day, hour, minute, second].every((text) => /^\d+$/.test(text));
  if (!isSingle || !/^\d{4}$/.test(year) || parts["from"] === "~")
    return none(
      "cron has no years; write * for the year, and give the schedule a start and an end",
    );
  const time = `${padded([year, month, day]).join("-")}T${padded([hour, minute, second]).join(":")}`;
  const date = new Date(`${time}Z`);
  // Date turns 30 February into a day of March.
  const exists = !Number.isNaN(date.getTime()) && date.toISOString().startsWith(time);
  const isOnWeekday = weekdaysIn(parts["weekdays"])?.includes((date.getUTCDay() + 6) % 7);
  return exists && isOnWeekday ? { kind: "expression", when: `@at ${time}` } : neverComes;
}
