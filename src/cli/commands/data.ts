import { Command } from "../command.ts";
import { dataCommands } from "../data/subcommands.ts";
import { unknownSubcommand } from "../mistakes/subcommands.ts";

/** Runs only if no subcommand matches. Those are in `cli/data/`. */
export class Data extends Command {
  static override summary = "Store data sets and models once, for all tasks to read.";
  static override description =
    "Run `blanket data SUBCOMMAND --help` for a subcommand's flags. A task reads a data set with --data NAME.";
  static override usage = "data SUBCOMMAND";
  static override examples = [
    "blanket data put cats ./images",
    "blanket data ls",
    "blanket data get cats@1 ./old-images",
  ];
  static override flags = {};

  run(): Promise<void> {
    throw unknownSubcommand("data", Object.keys(dataCommands), this.argv[0]);
  }
}
