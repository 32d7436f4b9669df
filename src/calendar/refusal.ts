import { BlanketError } from "../core/errors.ts";
import { limits } from "../core/limits.ts";

/** User text in an error message: in quotes, on one line, and cut if it is long. */
export function quoted(text: string): string {
  const max = limits.valueCharactersMax;
  return JSON.stringify(text.length > max ? `${text.slice(0, max)}…` : text);
}

/** `cronField` names the part of a cron expression that is wrong, if there is one. */
export function invalidWhen(when: string, problem: string, cronField?: string): BlanketError {
  return new BlanketError("FIELD_INVALID", `invalid schedule ${quoted(when)}: ${problem}.`, {
    field: "when",
    ...(cronField === undefined ? {} : { cronField }),
  });
}
