import type { UserFieldsBody } from "../../contract/rest/user-fields.ts";
import { parseDuration, durationAdvice } from "../../core/duration.ts";
import { BlanketError } from "../../core/errors.ts";
import { parseTime, timeAdvice } from "../../core/parse-time.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { FlagTable, GivenFlags } from "./flag-table.ts";
import { invalidFlag, readWholeNumber } from "./read-flag.ts";

/** The flags for a task's options, shared by the commands that create or change a task. */
export const userFieldFlags = {
  name: { kind: "text", value: "NAME", summary: "Name the task." },
  priority: { kind: "text", value: "N", summary: "Tasks with a higher priority start first." },
  in: { kind: "text", value: "TIME", summary: "Delay the start by this duration, such as 10m." },
  at: {
    kind: "text",
    value: "TIME",
    summary: "Delay the start until this time (RFC 3339 or Unix seconds).",
  },
} as const satisfies FlagTable;

/** Returns the request fields for the flags that were given. @throws COMMAND_INVALID */
export function readUserFields(
  flags: GivenFlags<typeof userFieldFlags>,
  now: number,
): UserFieldsBody {
  const { name, priority } = flags;
  const notBefore = readStart(flags.in, flags.at, now);
  return {
    ...(name === undefined ? {} : { name }),
    ...(priority === undefined
      ? {}
      : { priority: readWholeNumber("--priority", priority, -1_000_000_000, 1_000_000_000) }),
    ...(notBefore === undefined ? {} : { notBefore }),
  };
}

/**
 * Returns the earliest start time in RFC 3339, from `--in` (a delay) or `--at` (a time).
 *
 * @throws COMMAND_INVALID
 */
export function readStart(
  delay: string | undefined,
  at: string | undefined,
  now: number,
): string | undefined {
  if (delay !== undefined && at !== undefined) {
    throw new BlanketError("COMMAND_INVALID", "--in and --at cannot be used together.");
  }
  if (delay !== undefined) {
    const ms = parseDuration(delay);
    if (ms === undefined) throw invalidFlag("--in", delay, durationAdvice);
    return rfc3339(now + ms);
  }
  if (at === undefined) return undefined;
  const time = parseTime(at);
  if (time === undefined) throw invalidFlag("--at", at, timeAdvice);
  return rfc3339(time);
}
