import { Command } from "@oclif/core/command";

import { actionStates } from "../../core/task/bulk-action.ts";
import { changeFlags, changeTasks, forceFlag, heldAdvice } from "../actions/change-tasks.ts";
import { idsArgument } from "../actions/task-ids.ts";
import { connect } from "../connect/connect.ts";
import type { FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { retriedSentence } from "../present/sentence.ts";

const retryFlags = {
  ...changeFlags,
  ...forceFlag,
  wait: {
    kind: "switch",
    summary: "Wait for the retried tasks to end. Exit with code 1 unless all succeed.",
  },
} as const satisfies FlagTable;

export class Retry extends Command {
  static override summary = "Run ended tasks again as new tasks.";
  static override description = [
    "Submits a copy of each task and prints the new id. `all` selects every ERROR, TIMEDOUT, STOPPED or LOST task that has not been retried yet; with --force, it selects every HELD task instead.",
    "A group keeps its id. An array reruns only the members that did not succeed, and a workflow run resumes at its failed steps.",
    heldAdvice,
  ].join("\n\n");
  static override examples = [
    "blanket retry 0e4f",
    "blanket retry thumbs --wait",
    "blanket retry all -s ERROR -t render",
  ];
  static override args = { id: idsArgument };
  static override flags = oclifFlags(retryFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Retry);
    const ids = await changeTasks(args.id, flags, {
      verb: "Retry",
      states: flags.force ? ["HELD"] : actionStates.retry,
      skipsRetried: true,
      risk: flags.force
        ? "A HELD task may still be running on its node, so a retry could run it twice."
        : undefined,
      change: (client, id) => client.retryTask(id, flags.force),
      tell: retriedSentence,
    });
    if (!flags.wait) return;
    const { waitForAll } = await import("../actions/wait-for-all.ts");
    await waitForAll(connect(flags), ids, { quiet: flags.quiet || flags.json });
  }
}
