import { Command } from "@oclif/core/command";

import { actionStates } from "../../core/task/bulk-action.ts";
import { changeFlags, changeTasks, forceFlag, heldAdvice } from "../actions/change-tasks.ts";
import { idsArgument } from "../actions/task-ids.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";

export class Retry extends Command {
  static override summary = "Run ended tasks again as new tasks.";
  static override description = [
    "Submits a copy of each task and prints the new id. `all` selects every ERROR, TIMEDOUT, STOPPED or LOST task that has not been retried yet; with --force, it selects every HELD task instead.",
    heldAdvice,
  ].join("\n\n");
  static override examples = ["blanket retry 0e4f", "blanket retry all -s ERROR -t render"];
  static override args = { id: idsArgument };
  static override flags = oclifFlags({ ...changeFlags, ...forceFlag });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Retry);
    await changeTasks(args.id, flags, {
      verb: "Retry",
      states: flags.force ? ["HELD"] : actionStates.retry,
      skipsRetried: true,
      risk: flags.force
        ? "A HELD task may still be running on its node, so a retry could run it twice."
        : undefined,
      change: (client, id) => client.retryTask(id, flags.force),
    });
  }
}
