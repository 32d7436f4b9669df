import { Command } from "@oclif/core/command";

import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { eventLine } from "../present/event-line.ts";
import { interruption, print } from "../terminal/terminal.ts";

const eventsFlags = {
  types: {
    kind: "text",
    char: "t",
    value: "EVENTS",
    summary: "Only these, such as task:ended, or all that begin so: task, node, worker.",
  },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Events extends Command {
  static override summary = "Tell what happens in the cluster, as it happens.";
  static override description =
    "A line for each event from now on, until Ctrl-C. After a break it goes on where it was; where something may be missing it says so. docs/rest.md#events lists the events and what is promised.";
  static override examples = ["blanket events", "blanket events -t task:ended,node --json"];
  static override flags = oclifFlags(eventsFlags);

  async run(): Promise<void> {
    const { flags } = await this.parse(Events);
    const signal = interruption();
    try {
      for await (const event of connect(flags).events(flags.types, signal)) {
        await print(`${flags.json ? JSON.stringify(event) : eventLine(event)}\n`);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
      process.exitCode = 130;
    }
  }
}
