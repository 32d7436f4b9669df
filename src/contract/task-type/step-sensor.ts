import type { TaskType } from "../../core/task-type/task-type.ts";
import { readDuration } from "./settings.ts";
import type { StepTable } from "./step-schema.ts";
import type { Note } from "./variables.ts";

/** A condition that never comes true would hold its run for ever. */
const timeoutMsDefault = 3_600_000;
const pollMsDefault = 30_000;
const pollMsMin = 1_000;

/** A sensor is limited by time, not by its number of tries. */
const sensorAttempts = 2 ** 31 - 1;

/** How often `wait_for` is tried, and for how long. */
export function readRepeats(
  { poll }: StepTable,
  { timeoutMs = timeoutMsDefault }: { readonly timeoutMs?: number },
  note: Note,
): Pick<TaskType, "timeoutMs" | "retry"> {
  const pollMs = readDuration("poll", poll, pollMsDefault, note);
  if (pollMs < pollMsMin) note("poll", "poll is too short: use at least 1s.");
  return {
    timeoutMs,
    retry: {
      attempts: sensorAttempts,
      backoff: "constant",
      delayMs: pollMs,
      delayMsMax: pollMs,
      jitterPercent: 0,
      ...(timeoutMs > 0 && { withinMs: timeoutMs }),
    },
  };
}
