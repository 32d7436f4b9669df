import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readScreen } from "../terminal/screen.ts";
import { print, printColoured } from "../terminal/terminal.ts";
import { scheduleArgument } from "./arguments.ts";
import { renderSchedule } from "./render-schedule.ts";

export class ScheduleShow extends Command {
  static override summary = "Show a schedule, its recent runs and the ticks that did not run.";
  static override description = "`blanket ps --schedule NAME` lists all of its runs.";
  static override usage = "schedule show SCHEDULE";
  static override examples = ["blanket schedule show backup"];
  static override args = { schedule: scheduleArgument };
  static override flags = oclifFlags({ ...connectionFlags, ...jsonFlag });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(ScheduleShow);
    const schedule = await connect(flags).schedule(args.schedule);
    if (flags.json) return print(asJson(schedule));
    return printColoured(renderSchedule(schedule, { ...readScreen(process.env), now: Date.now() }));
  }
}
