import { BlanketError } from "../core/errors.ts";
import { limits } from "../core/limits.ts";

/** User text in an error message: in quotes, on one line, and cut if it is long. */
export function quoted(text: string): string {
  const max = limits.valueCharactersMax;
  return JSON.stringify(text.length > max ? `${text.slice(0, max)}…` : text);
}

interface WhenDetails {
  /** The part of a cron expression that is wrong. */
  readonly cronField?: string;
  /** What to write in place of another scheduler's syntax, and the zone that it named. */
  readonly equivalent?: string;
  readonly timezone?: string;
}

export function invalidWhen(
  when: string,
  problem: string,
  details: WhenDetails = {},
): BlanketError {
  return new BlanketError("FIELD_INVALID", `invalid schedule ${quoted(when)}: ${problem}.`, {
    field: "when",
    ...details,
  });
}
