import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import { Command } from "../command.ts";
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
    const names = Object.keys(scheduleCommands);
    const [word] = this.argv;
    const close = didYouMean(word ?? "", names);
    const advice =
      close === undefined ? `use one of ${names.join(", ")}.` : `did you mean ${close}?`;
    const problem =
      word === undefined || word.startsWith("-")
        ? "`blanket schedule` needs a subcommand before any flags"
        : `\`blanket schedule\` has no subcommand ${JSON.stringify(word.slice(0, 80))}`;
    throw new BlanketError("COMMAND_INVALID", `${problem}; ${advice}`);
  }
}
