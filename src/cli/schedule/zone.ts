import { canonicalZone } from "../../calendar/calendar.ts";
import { BlanketError } from "../../core/errors.ts";
import type { FlagTable } from "../flags/flag-table.ts";

export const zoneFlag = {
  tz: {
    kind: "text",
    value: "ZONE",
    summary: "Time zone, such as Europe/Berlin.",
    fallback: "this machine's",
  },
} as const satisfies FlagTable;

/** An ISO 8601 repeat whose start has an offset. */
const ownOffset = /^\s*R\d*\/[^/]+[T ][^/]+(?:Z|[+-]\d\d(?::?\d\d)?)\//i;

/**
 * The value of `--tz`, or else this machine's zone. An ISO 8601 repeat with an offset keeps that
 * offset unless `--tz` is given. @throws FIELD_INVALID, COMMAND_INVALID
 */
export function readZone(given: string | undefined, when = ""): string {
  if (given !== undefined) return canonicalZone(given);
  if (ownOffset.test(when)) return "UTC";
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  const { TZ: variable } = process.env;
  // Intl may resolve $TZ to an outdated name, and to none if it is a POSIX rule such as CET-1CEST.
  for (const name of [variable === "" ? "UTC" : variable, timeZone]) {
    try {
      if (name !== undefined) return canonicalZone(name);
    } catch {
      // Try the next name.
    }
  }
  const message =
    "this machine's time zone has no IANA name; pass one, such as --tz Europe/Berlin.";
  throw new BlanketError("COMMAND_INVALID", message);
}
