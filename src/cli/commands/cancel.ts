import { actionStates, isSkippedError } from "../../core/task/bulk-action.ts";
import { changeFlags, changeTasks, forceFlag, heldAdvice } from "../actions/change-tasks.ts";
import { idsArgument } from "../actions/task-ids.ts";
import { Command } from "../command.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import { cancelledSentence, teardownSentence } from "../present/sentence.ts";

export class Cancel extends Command {
  static override summary = "Cancel waiting or running tasks.";
  static override description = [
    "Stops all processes of a running task, and returns after they have exited. `all` selects every task that has not ended. Cancelling a group cancels all its members. A workflow run also skips its `always` steps, unless you pass --teardown.",
    "`all` cancels the waiting tasks first, up to 64 at once, so others may start meanwhile. To prevent that in a large backlog, run `blanket pause type NAME` before, and `blanket resume type NAME` after.",
    heldAdvice,
  ].join("\n\n");
  static override examples = [
    "blanket cancel 0e4f",
    "blanket cancel 0e4f --teardown",
    "blanket cancel all -t render -y",
  ];
  static override args = { id: idsArgument };
  static override flags = oclifFlags({
    ...changeFlags,
    ...forceFlag,
    teardown: {
      kind: "switch",
      summary:
        "Still run the `always` steps of a workflow run. The command does not wait for them.",
    },
  });
  static override usualFlags = {
    Flags: ["yes", "force"],
    Filters: ["states", "types", "name", "label", "mine"],
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Cancel);
    if (flags.teardown) refuseFlags(flags, ["force"], "cannot be used with --teardown");
    await changeTasks(args.id, flags, {
      verb: "Cancel",
      states: actionStates.cancel,
      risk: flags.force
        ? "A HELD task may still be running on its node, and cannot be stopped from here."
        : undefined,
      change: (client, id) =>
        (flags.teardown ? client.teardownTask(id) : client.cancelTask(id, flags.force)).catch(
          async (error: unknown) => {
            const task = isSkippedError(error) ? await client.task(id) : undefined;
            if (task === undefined || task.after.length === 0) throw error;
            return task;
          },
        ),
      tell: flags.teardown ? teardownSentence : cancelledSentence,
    });
  }
}
