import type { ScheduleView } from "../../core/schedule/view.ts";
import { harmless } from "../../present/harmless.ts";
import { conditionOf } from "../../present/schedule.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { readOwners } from "../flags/filter.ts";
import { connectionFlags, jsonFlag, outputFlag, ownerFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readOutputForm, screenFor } from "../flags/output-form.ts";
import { readScreen } from "../terminal/screen.ts";
import { print, printColoured, say } from "../terminal/terminal.ts";
import { renderSchedules } from "./render-list.ts";
import { quietFlag } from "./report.ts";

export class ScheduleLs extends Command {
  static override summary = "List schedules.";
  static override description =
    "RECENT shows the last ten runs, oldest first: ✓ succeeded, ✗ failed, o was cancelled or never ran, > has not ended. TAKES is the median duration of those that succeeded. A narrow terminal gets fewer columns, and the title under TASK; -o wide shows all.";
  static override usage = "schedule ls";
  static override examples = ["blanket schedule ls", "blanket schedule ls --json"];
  static override flags = oclifFlags({
    ...ownerFlags,
    ...outputFlag,
    ...quietFlag,
    ...connectionFlags,
    ...jsonFlag,
  });

  async run(): Promise<void> {
    const { flags } = await this.parse(ScheduleLs);
    const form = readOutputForm(flags);
    const schedules = await connect(flags).schedules(readOwners(flags));
    if (flags.json || form === "json") return print(asJson(schedules));
    if (flags.quiet || form === "name") {
      return print(schedules.map(({ name }) => `${name}\n`).join(""));
    }
    if (schedules.length === 0) return print("no schedules\n");
    const screen = { ...readScreen(process.env), now: Date.now() };
    await printColoured(renderSchedules(schedules, screenFor(screen, form)));
    sayWhyStuck(schedules);
  }
}

/** An outage can affect every schedule, and the table already marks them all. */
const explainedMax = 3;

function sayWhyStuck(schedules: readonly ScheduleView[]): void {
  const stuck = schedules.filter((schedule) => conditionOf(schedule) === "stuck");
  for (const { name, reason, advice = [`See \`blanket why ${name}\`.`] } of stuck.slice(
    0,
    explainedMax,
  ))
    say(harmless(`${name} is stuck: ${reason}. ${advice.join(" ")}`));
}
