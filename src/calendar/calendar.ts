import { didYouMean } from "../core/did-you-mean.ts";
import { limits } from "../core/limits.ts";
import type { Timetable, Timing } from "../core/schedule/timetable.ts";
import { cronTicks } from "./cron.ts";
import { atTicks, everyTicks, repeatTicks } from "./intervals.ts";
import { equivalentOf, systemdRefusal } from "./on-calendar.ts";
import { invalidWhen } from "./refusal.ts";
import type { Ticks } from "./ticks.ts";
import { instantIn, nominalIn, utc, zoneNamed, type Zone } from "./zone.ts";

const macros = new Map([
  ["@yearly", "0 0 1 1 *"],
  ["@annually", "0 0 1 1 *"],
  ["@monthly", "0 0 1 * *"],
  ["@weekly", "0 0 * * 0"],
  ["@daily", "0 0 * * *"],
  ["@midnight", "0 0 * * *"],
  ["@hourly", "0 * * * *"],
  ["@minutely", "* * * * *"],
]);

/** The expressions that have no times, in words. */
const tickless = new Map([
  ["@reboot", "once per boot"],
  ["@always", "always running, and restarted when it ends"],
]);

/** RFC 3339 has four digits for the year. */
const lastInstant = Date.UTC(9999, 11, 31, 23, 59, 59, 999);
const firstInstant = Date.UTC(1000, 0, 1);

/** @throws FIELD_INVALID with details.field "when" or "timezone" */
export function timetable(timing: Timing): Timetable {
  const { zone, next, describe } = ticksOf(timing, zoneNamed(timing.timezone));
  return {
    next(after) {
      if (!(after < lastInstant)) return undefined;
      const tick = next(Math.floor(Math.max(after, firstInstant)));
      return tick !== undefined && tick <= lastInstant ? tick : undefined;
    },
    nominal: (instant) => nominalIn(zone, instant),
    instant: (nominal) => instantIn(zone, nominal),
    describe,
  };
}

/** The usual spelling of a zone's name. @throws FIELD_INVALID with details.field "timezone" */
export function canonicalZone(name: string): string {
  return zoneNamed(name).name;
}

function ticksOf({ when: given, seed, anchor }: Timing, zone: Zone): Ticks {
  if (given.length > limits.whenCharactersMax) {
    throw invalidWhen(given, `it has over ${limits.whenCharactersMax} characters; use ranges`);
  }
  const when = given.trim();
  if (/^r\S*\//i.test(when)) return repeatTicks(when, zone);
  if (/^(?:CRON_)?TZ=/.test(when)) {
    throw invalidWhen(when, "it starts with a time zone; set that with --tz, or timezone in REST");
  }
  const equivalent = equivalentOf(when);
  if (equivalent !== undefined) throw systemdRefusal(when, equivalent);
  if (!when.startsWith("@")) return cronTicks({ when, seed }, zone);
  const word = when.split(/\s/, 1).join("").toLowerCase();
  const rest = when.slice(word.length).trim();
  if (word === "@every") return everyTicks(when, rest, anchor);
  if (word === "@at") return atTicks(when, rest, zone);
  const expression = macros.get(word);
  const words = tickless.get(word);
  if (expression === undefined && words === undefined) throw invalidWhen(when, adviseOnMacro(word));
  if (rest !== "") {
    throw invalidWhen(when, `${word} takes no value; for a time of day, write "30 2 * * *"`);
  }
  if (expression !== undefined) return cronTicks({ when: expression, seed }, zone);
  return { zone: utc, next: () => undefined, describe: () => words ?? word };
}

function adviseOnMacro(word: string): string {
  const meant = didYouMean(word, [...macros.keys(), ...tickless.keys(), "@every", "@at"]);
  const all =
    '@hourly, @daily, @weekly, @monthly, @yearly, @reboot, @always, "@every 90s" or "@at TIME"';
  return `there is no such macro; ${meant === undefined ? `use ${all}` : `try ${meant}`}`;
}
