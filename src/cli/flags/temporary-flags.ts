import { adviseOnDuration, formatDuration, parseDuration } from "../../core/duration.ts";
import {
  graceMsDefault,
  idleTimeoutMsDefault,
  idleTimeoutMsMin,
  type TemporarySettings,
  wallTimeMsMin,
} from "../../core/membership/temporary.ts";
import type { FlagTable, GivenFlags } from "./flag-table.ts";
import { refuseFlags, usage } from "./read-flag.ts";

export const temporaryFlags = {
  temporary: {
    kind: "switch",
    summary: "Join only to run tasks: never vote, hand over all results, and leave when idle.",
  },
  "wall-time": {
    kind: "text",
    value: "DURATION",
    summary: "With --temporary: leave within this time, and take only tasks whose timeout fits.",
    fallback: "no limit",
  },
  "idle-timeout": {
    kind: "text",
    value: "DURATION",
    summary: "With --temporary: leave after this long without a task.",
    fallback: formatDuration(idleTimeoutMsDefault),
  },
  grace: {
    kind: "text",
    value: "DURATION",
    summary:
      "With --temporary: when told to stop, give tasks this long between SIGTERM and SIGKILL.",
    fallback: formatDuration(graceMsDefault),
  },
} as const satisfies FlagTable;

/** @throws COMMAND_INVALID */
export function readTemporaryFlags(
  flags: GivenFlags<typeof temporaryFlags>,
): TemporarySettings | undefined {
  if (flags.temporary !== true) {
    refuseFlags(flags, ["wall-time", "idle-timeout", "grace"], "needs --temporary");
    return undefined;
  }
  const wallTimeMs = readDuration("wall-time", flags["wall-time"], wallTimeMsMin);
  const idleTimeoutMs = readDuration("idle-timeout", flags["idle-timeout"], idleTimeoutMsMin);
  return {
    // The wall time counts from the start of the process.
    ...(wallTimeMs !== undefined && { wallTimeMs: wallTimeMs - Math.ceil(performance.now()) }),
    idleTimeoutMs: idleTimeoutMs ?? idleTimeoutMsDefault,
    graceMs: readDuration("grace", flags.grace, 0) ?? graceMsDefault,
  };
}

function readDuration(flag: string, text: string | undefined, minMs: number): number | undefined {
  if (text === undefined) return undefined;
  const ms = parseDuration(text);
  if (ms !== undefined && ms >= minMs) return ms;
  const advice =
    ms === undefined ? adviseOnDuration(text) : `use at least ${formatDuration(minMs)}`;
  throw usage(`--${flag} cannot be ${text}; ${advice}.`);
}
