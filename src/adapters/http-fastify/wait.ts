import { durationAdvice, parseDuration } from "../../core/duration.ts";
import { BlanketError } from "../../core/errors.ts";

/** The longest wait per request. A client that needs more can poll again. */
const waitMsMax = 24 * 3_600_000;

/** Parses `?wait=` to milliseconds; 0 means no wait. @throws QUERY_INVALID */
export function parseWait(given: string | undefined): number {
  if (given === undefined) return 0;
  const ms = parseDuration(given);
  if (ms !== undefined && ms <= waitMsMax) return ms;
  const shown = JSON.stringify(given.slice(0, 80));
  throw new BlanketError(
    "QUERY_INVALID",
    `wait is ${shown}, which is not a valid duration of at most one day; ${durationAdvice}.`,
    { field: "wait" },
  );
}
