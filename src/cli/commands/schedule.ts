import { Command } from "../command.ts";
import { unknownSubcommand } from "../mistakes/subcommands.ts";
import { scheduleCommands } from "../schedule/subcommands.ts";

/** Runs only if no subcommand matches. Each of those is a file in `cli/schedule/`. */
export class Schedule extends Command {
  static override summary = "Run tasks at set times, like cron.";
  static override description =
    "Run `blanket schedule SUBCOMMAND --help` for a subcommand's flags. See docs/schedules.md.";
  static override usage = "schedule SUBCOMMAND";
  static override examples = [
    'blanket schedule add backup "30 2 * * *" -- make -C /srv backup',
    "blanket schedule ls",
    'blanket schedule next "30 2 * * *" --tz Europe/Berlin',
    "crontab -l | blanket schedule import -",
  ];
  static override flags = {};

  run(): Promise<void> {
    throw unknownSubcommand("schedule", Object.keys(scheduleCommands), this.argv[0]);
  }
}
