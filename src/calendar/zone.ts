import { didYouMean } from "../core/did-you-mean.ts";
import { BlanketError } from "../core/errors.ts";
import { limits } from "../core/limits.ts";
import type { NominalTime } from "../core/schedule/timetable.ts";
import { firstPassing } from "../core/sorted-list.ts";
import { createCache } from "./cache.ts";
import { quoted } from "./refusal.ts";

export const dayMs = 86_400_000;

/** A wall clock. Offsets are milliseconds east of UTC. */
export interface Zone {
  readonly name: string;
  readonly offsetAt: (instant: number) => number;
}

export const utc: Zone = fixedZone("UTC", 0);

export function fixedZone(name: string, offsetMs: number): Zone {
  return { name, offsetAt: () => offsetMs };
}

const zones = createCache<Zone>(limits.zonesCachedMax);

/** @throws FIELD_INVALID with details.field "timezone" */
export function zoneNamed(name: string): Zone {
  return name === "UTC" ? utc : zones(name, () => openZone(name));
}

function openZone(given: string): Zone {
  const name = given.trim();
  const format = formatterOf(name);
  if (format === undefined) {
    const message = `unknown time zone ${quoted(given)}; ${adviseOnZone(name)}.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "timezone" });
  }
  const resolved = format.resolvedOptions().timeZone;
  if (resolved === "UTC") return utc;
  return {
    // Intl resolves current names to outdated ones, such as Europe/Kyiv to Europe/Kiev.
    name: resolved.toLowerCase() === name.toLowerCase() ? resolved : capitalized(name),
    offsetAt: cachedByDay((instant) => {
      const [, sign, hours = 0, minutes = 0, seconds = 0] =
        /GMT([+-])(\d\d):(\d\d)(?::(\d\d))?/.exec(format.format(instant)) ?? [];
      const ms = ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1_000;
      return sign === "-" ? -ms : ms;
    }),
  };
}

/** Intl is slow. A day has at most one change, so equal offsets at its ends hold all day. */
function cachedByDay(offsetAt: Zone["offsetAt"]): Zone["offsetAt"] {
  const offsets = createCache<number>(limits.zoneDaysCachedMax);
  const atStartOf = (day: number): number => offsets(String(day), () => offsetAt(day * dayMs));
  return (instant) => {
    const day = Math.floor(instant / dayMs);
    const offset = atStartOf(day);
    return offset === atStartOf(day + 1) ? offset : offsetAt(instant);
  };
}

/** Intl also accepts three-letter names that IANA does not have, and reads BST as Bangladesh. */
const ambiguous = /^(?!utc|uct|gmt|[cemw]et|[emh]st|prc|ro[ck])[a-z]{3}$/i;

function formatterOf(timeZone: string): Intl.DateTimeFormat | undefined {
  if (ambiguous.test(timeZone) || timeZone.length > limits.valueCharactersMax) return undefined;
  try {
    return new Intl.DateTimeFormat("en-US", {
      timeZone,
      timeZoneName: "longOffset",
      second: "numeric",
    });
  } catch {
    return undefined;
  }
}

function capitalized(name: string): string {
  if (/^[a-z]{1,3}$|\d/i.test(name)) return name.toUpperCase().replace(/^ETC/, "Etc");
  if (/^(?:[A-Z][^/]*[a-z][^/]*(?:\/|$))+$/.test(name)) return name;
  return name.toLowerCase().replaceAll(/^us\b|(?<![a-z])[a-z]/g, (start) => start.toUpperCase());
}

const abbreviations: readonly (readonly [RegExp, string])[] = [
  [/^(?:p[sd]?t|pacific)$/i, "America/Los_Angeles"],
  [/^(?:md?t|mountain)$/i, "America/Denver"],
  [/^(?:c[sd]?t|central)$/i, "America/Chicago"],
  [/^(?:ed?t|eastern)$/i, "America/New_York"],
  [/^bst$/i, "Europe/London"],
  [/^cest$/i, "Europe/Berlin"],
  [/^ist$/i, "Asia/Kolkata"],
  [/^jst$/i, "Asia/Tokyo"],
  [/^ae[sd]?t$/i, "Australia/Sydney"],
];

const areas = ["Europe", "America", "Asia", "Africa", "Australia", "Pacific", "Atlantic"];

function adviseOnZone(name: string): string {
  const [, sign, hours] = /^(?:utc|gmt)? ?([+-])(\d|1[0-2])$/i.exec(name) ?? [];
  if (hours !== undefined) {
    const fixed = `Etc/GMT${sign === "+" ? "-" : "+"}${hours}`;
    return `use a name such as Europe/Berlin, or ${fixed} for that offset all year`;
  }
  const meant = name.length > limits.valueCharactersMax ? undefined : similarZone(name);
  return meant === undefined ? "use an IANA name such as Europe/Berlin or UTC" : `try ${meant}`;
}

function cityOf(zone: string): string {
  return zone.slice(zone.lastIndexOf("/") + 1);
}

function similarZone(name: string): string | undefined {
  const abbreviated = abbreviations.find(([pattern]) => pattern.test(name));
  if (abbreviated !== undefined) return abbreviated[1];
  const city = cityOf(name).replaceAll(" ", "_");
  const known = ["UTC", ...Intl.supportedValuesOf("timeZone")];
  const inCity = (wanted?: string): string | undefined =>
    known.find((zone) => cityOf(zone).toLowerCase() === wanted?.toLowerCase());
  return (
    inCity(city) ??
    areas.map((area) => capitalized(`${area}/${city.toLowerCase()}`)).find(formatterOf) ??
    inCity(didYouMean(city, known.map(cityOf)))
  );
}

/**
 * The first instant in (from, to] with another offset than `from` has. The range must be at most a
 * few days long, so that it holds at most one change.
 */
export function changeBetween(zone: Zone, from: number, to: number): number | undefined {
  const offset = zone.offsetAt(from);
  if (zone.offsetAt(to) === offset) return undefined;
  return firstPassing(from + 1, to, (at) => zone.offsetAt(at) !== offset);
}

/** A skipped wall time gives the instant of the change, and a repeated one its first pass. */
export function instantIn(zone: Zone, { wall, isRepeat }: NominalTime): number {
  const [before, after] = [zone.offsetAt(wall - dayMs), zone.offsetAt(wall + dayMs)];
  if (before === after) return wall - before;
  const passes = isRepeat === true ? [after, before] : [before, after];
  const offset = passes.find((candidate) => zone.offsetAt(wall - candidate) === candidate);
  if (offset !== undefined) return wall - offset;
  return changeBetween(zone, wall - after, wall - before) ?? wall - before;
}

export function nominalIn(zone: Zone, instant: number): NominalTime {
  const wall = instant + zone.offsetAt(instant);
  return instantIn(zone, { wall }) === instant ? { wall } : { wall, isRepeat: true };
}
