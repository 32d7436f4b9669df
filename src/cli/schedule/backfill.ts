import { rfc3339 } from "../../core/rfc3339.ts";
import type { BackfillView, ScheduleView } from "../../core/schedule/view.ts";
import { counted } from "../../present/count.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { usage } from "../flags/read-flag.ts";
import { readTimeFlag } from "../flags/read-time.ts";
import { print } from "../terminal/terminal.ts";
import { scheduleArgument } from "./arguments.ts";
import { timeIn } from "./describe.ts";
import { offsetIn } from "./ticks.ts";

const backfillFlags = {
  from: {
    kind: "text",
    value: "TIME",
    summary: "The start of the range, such as 2027-01-05, yesterday or 3h. Required.",
  },
  to: {
    kind: "text",
    value: "TIME",
    summary: "The end of the range. A date includes that whole day.",
    fallback: "now",
  },
  again: { kind: "switch", summary: "Also run the ticks that have run before." },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class ScheduleBackfill extends Command {
  static override summary = "Run the ticks of a past range.";
  static override description =
    "Each tick runs once, oldest first, with its own $BLANKET_SCHEDULED_AT. They run one at a time unless the overlap policy is allow. Both ends are inclusive, and a time without an offset is in the schedule's zone.";
  static override usage = "schedule backfill SCHEDULE --from TIME";
  static override examples = [
    "blanket schedule backfill report --from 2026-11-01 --to 2026-11-07",
    "blanket schedule backfill report --from yesterday --again",
  ];
  static override args = { schedule: scheduleArgument };
  static override flags = oclifFlags(backfillFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(ScheduleBackfill);
    if (flags.from === undefined) throw usage("missing --from TIME, the start of the range.");
    const client = connect(flags);
    const schedule = await client.schedule(args.schedule);
    const offsetAt = offsetIn(schedule.timezone);
    const read = (flag: string, text: string, isEnd: boolean) =>
      rfc3339(readTimeFlag(flag, text, { now: Date.now(), direction: "past", offsetAt, isEnd }));
    const result = await client.backfillSchedule(schedule.name, {
      from: read("--from", flags.from, false),
      ...(flags.to === undefined ? {} : { to: read("--to", flags.to, true) }),
      again: flags.again,
    });
    await print(flags.json ? asJson(result) : `${sentence(schedule, result, flags.again)}\n`);
  }
}

function sentence(schedule: ScheduleView, result: BackfillView, isAgain: boolean): string {
  const { queued, alreadyRun } = result;
  const ends = new Set([...queued.slice(0, 1), ...queued.slice(-1)]);
  const range = [...ends].map((at) => timeIn(schedule, at)).join(" to ");
  const done = `queued ${counted(queued.length, "tick")} of ${schedule.name}${range && `: ${range}`}`;
  if (alreadyRun === 0) return done;
  const why = isAgain ? "already queued" : "already run or queued (--again repeats them)";
  return `${done}\nleft out ${counted(alreadyRun, "tick")}: ${why}`;
}
