import { join } from "node:path";

import { pinnedNode } from "../../core/schedule/runs.ts";
import { checkReportFlags, reportFlags, reportSubmitted } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { interruptedExitCode } from "../terminal/terminal.ts";
import { scheduleArgument } from "./arguments.ts";
import { findSchedule } from "./find.ts";

export class ScheduleRun extends Command {
  static override summary = "Start a run of a schedule now.";
  static override description =
    "Starts it even if the schedule is paused, and does not move the next tick. It is refused while another run has not ended, unless the schedule has --overlap allow. If the schedule runs on several nodes, their runs are reported one after the other, and --get saves each to DIR/NODE.";
  static override usage = "schedule run SCHEDULE";
  static override examples = ["blanket schedule run backup --follow"];
  static override args = { schedule: scheduleArgument };
  static override flags = oclifFlags({ ...reportFlags, ...connectionFlags, ...jsonFlag });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(ScheduleRun);
    await checkReportFlags(flags);
    const client = connect(flags);
    await findSchedule(client, args.schedule);
    const tasks = await client.runSchedule(args.schedule);
    for (const task of tasks) {
      const folder = encodeURIComponent(pinnedNode(task.tags) ?? task.id);
      const get =
        flags.get === undefined || tasks.length === 1 ? flags.get : join(flags.get, folder);
      await reportSubmitted(client, { task, created: true, warnings: [] }, { ...flags, get });
      if (process.exitCode === interruptedExitCode) return;
    }
  }
}
