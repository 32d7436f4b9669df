import { string } from "@oclif/core/args";

import { timetable } from "../../calendar/calendar.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { midnightUtc, splitTime } from "../../core/parse-time.ts";
import { hasTicks } from "../../core/spec/schedule-definition.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readWholeNumber } from "../flags/read-flag.ts";
import { readTimeFlag } from "../flags/read-time.ts";
import { print, say } from "../terminal/terminal.ts";
import { ticksAfter, utcText, wallText } from "./ticks.ts";
import { readZone, zoneFlag } from "./zone.ts";

const nextFlags = {
  ...zoneFlag,
  after: {
    kind: "text",
    value: "TIME",
    summary: "List the times after this one. A date without an offset is in the zone of --tz.",
    fallback: "now",
  },
  count: { kind: "text", char: "n", value: "N", summary: "How many times to list.", fallback: "5" },
  name: {
    kind: "text",
    value: "NAME",
    summary: "The schedule's name, from which H and ? get their values.",
  },
  ...jsonFlag,
} as const satisfies FlagTable;

/** `H` in any field of a cron expression, or `?` in a time field. */
const hashed = /^(?!@)(?:(?:.*[\s,])?h\b|(?:\S+\s+){0,2}\?)/i;

export class ScheduleNext extends Command {
  static override summary = "List the next times of an expression.";
  static override description =
    "Needs no node. With --json, prints an array of RFC 3339 times in UTC. `@every` counts from --after. See docs/schedules-reference.md#when.";
  static override usage = "schedule next WHEN";
  static override examples = [
    'blanket schedule next "30 2 * * *" --tz Europe/Berlin',
    'blanket schedule next "0 0 13 * FRI" --tz UTC --after 2027-01-01T00:00:00Z -n 3 --json',
    'blanket schedule next "H H * * *" --name backup',
  ];
  static override args = {
    when: string({
      required: true,
      multiple: true,
      ignoreStdin: true,
      description: "A cron expression, a macro, @every, @at or an ISO 8601 repeat, in quotes.",
    }),
  };
  static override flags = oclifFlags(nextFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(ScheduleNext);
    const when = oneExpression(args.when);
    const timezone = readZone(flags.tz, when);
    const after = readAfter(flags.after ?? "now", timezone);
    const count = readWholeNumber("-n", flags.count ?? "5", 1, limits.ticksListedMax);
    const table = timetable({ when, timezone, seed: flags.name ?? "", anchor: after });
    const ticks = ticksAfter(table, after, count);
    if (flags.name === undefined && hashed.test(when)) {
      say("These times depend on the schedule's name; pass it with --name.");
    }
    if (flags.json) return print(asJson(ticks.map(utcText)));
    const zone = hasTicks({ when: when.toLowerCase() }) ? ` (${timezone})` : "";
    say(`${table.describe()}${zone}${ticks.length === 0 ? ": no times to list" : ""}`);
    return print(ticks.map((tick) => `${wallText(tick, timezone)}\n`).join(""));
  }
}

function oneExpression(words: readonly string[]): string {
  const [first = ""] = words;
  if (words.length === 1 || first.startsWith("@")) return words.join(" ");
  const advice = 'put it in quotes, as in "30 2 * * *", so that the shell does not expand *';
  throw new BlanketError("COMMAND_INVALID", `the expression is ${words.length} words; ${advice}.`);
}

function readAfter(text: string, timezone: string): number {
  const { date, clockMs = 0, offsetMinutes } = splitTime(text) ?? {};
  if (date === undefined || offsetMinutes !== undefined) {
    const now = Math.floor(Date.now() / 1_000) * 1_000;
    return readTimeFlag("--after", text, { now, direction: "future" });
  }
  const clock = timetable({ when: "@daily", timezone, seed: "", anchor: 0 });
  return clock.instant({ wall: midnightUtc(date) + clockMs });
}
