import type { NewSchedule } from "../../client/schedules.ts";
import { limits } from "../../core/limits.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { choiceMark } from "../../core/schedule/kept-runs.ts";
import { catchUpPolicies, overlapPolicies } from "../../core/spec/schedule-definition.ts";
import type { FlagTable, GivenFlags } from "../flags/flag-table.ts";
import { invalidFlag, readWholeNumber, refuseFlags } from "../flags/read-flag.ts";
import { readDurationFlag, readTimeFlag } from "../flags/read-time.ts";
import { gangFlag } from "../groups/flags.ts";
import { offsetIn } from "./ticks.ts";

/** The flags that `add` and `edit` share. The defaults are those of a new schedule. */
export const policyFlags = {
  title: { kind: "text", value: "TEXT", summary: "One line that lists show beside the name." },
  overlap: {
    kind: "text",
    value: "skip|queue|replace|allow",
    summary: "What happens to a tick while the previous run has not ended.",
    fallback: "skip",
  },
  "catch-up": {
    kind: "text",
    value: "latest|none|all",
    summary: "Which ticks still run after no node could start them on time.",
    fallback: "latest",
  },
  "catch-up-window": {
    kind: "text",
    value: "DURATION",
    summary: "Do not catch up ticks that are older than this; 0 means no limit.",
    fallback: "1h",
  },
  jitter: {
    kind: "text",
    value: "DURATION",
    summary: "Delay each run by a random time below this.",
  },
  start: {
    kind: "text",
    value: "TIME",
    summary: "Run no tick before this time. Without an offset, it is in the schedule's zone.",
  },
  end: {
    kind: "text",
    value: "TIME",
    summary: "Run no tick after this time. A date includes that whole day.",
  },
  "on-every-node": { kind: "switch", summary: "At each tick, run once on every eligible node." },
  nodes: { kind: "text", value: "N", summary: "At each tick, run once on each of N nodes." },
  ...gangFlag,
  "keep-runs": {
    kind: "text",
    value: "N",
    summary: "How many ended runs to keep, failed or not.",
    fallback: "100, plus 1,000 failed runs, for 7 days; the last 10 stay longer",
  },
  paused: { kind: "switch", summary: "Run nothing until `blanket schedule resume`." },
} as const satisfies FlagTable;

type Flags = GivenFlags<typeof policyFlags>;
type Policies = Omit<NewSchedule, "when" | "timezone" | "task">;

/** The fields for the flags that were given. An empty value clears one. @throws COMMAND_INVALID */
export function readPolicies(flags: Flags, timezone: string): Policies {
  if (flags["on-every-node"] === true) {
    refuseFlags(flags, ["nodes", "gang"], "cannot be combined with --on-every-node");
  }
  const context = { now: Date.now(), direction: "future", offsetAt: offsetIn(timezone) } as const;
  const read = <T>(name: keyof Flags, parse: (flag: string, text: string) => T) => {
    const text = flags[name];
    return typeof text === "string" ? parse(`--${name}`, text) : undefined;
  };
  const time = (isEnd: boolean) => (flag: string, text: string) =>
    text === "" ? null : rfc3339(readTimeFlag(flag, text, { ...context, isEnd }));
  const nodes = read("nodes", (flag, text) =>
    text === "" || flags.gang === true ? null : readWholeNumber(flag, text, 1, limits.fanOutMax),
  );
  const fields = {
    title: flags.title,
    overlap: read("overlap", choiceOf(overlapPolicies)),
    catchUp: read("catch-up", choiceOf(catchUpPolicies)),
    catchUpWindow: read("catch-up-window", seconds),
    jitter: read("jitter", seconds),
    startAt: read("start", time(false)),
    endAt: read("end", time(true)),
    nodes: flags["on-every-node"] === true ? "all" : nodes,
    keepRuns: read("keep-runs", (flag, text) =>
      text === "" ? null : readWholeNumber(flag, text, 1, limits.keepRunsMax),
    ),
    paused: flags.paused === true ? true : undefined,
  };
  if (fields.startAt && fields.endAt && fields.endAt < fields.startAt) {
    throw invalidFlag("--end", flags.end ?? "", "use a time after --start");
  }
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  return { ...Object.fromEntries(given), ...choiceMark(fields.keepRuns) };
}

function seconds(flag: string, text: string): number {
  return readDurationFlag(flag, text) / 1_000;
}

function choiceOf<Word extends string>(words: readonly Word[]) {
  return (flag: string, text: string): Word => {
    const word = words.find((known) => known === text.toLowerCase());
    if (word === undefined) throw invalidFlag(flag, text, `use one of ${words.join(", ")}`);
    return word;
  };
}
