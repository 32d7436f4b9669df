import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { eventLine } from "../present/event-line.ts";
import {
  endWithoutReaders,
  interruptedExitCode,
  interruption,
  print,
} from "../terminal/terminal.ts";

const eventsFlags = {
  types: {
    kind: "texts",
    char: "t",
    value: "EVENTS",
    summary:
      "Show only these comma-separated events, such as task:ended. Use task, node or worker for a whole category.",
  },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Events extends Command {
  static override summary = "Stream cluster events.";
  static override description =
    "Prints one line per event until you press Ctrl-C. If the connection drops, the command reconnects and resumes. It prints a `gap` event if it may have missed any. See docs/rest.md for the list of events and the delivery guarantees.";
  static override examples = ["blanket events", "blanket events -t task:ended,node --json"];
  static override flags = oclifFlags(eventsFlags);

  async run(): Promise<void> {
    const { flags } = await this.parse(Events);
    endWithoutReaders();
    const signal = interruption();
    try {
      for await (const event of connect(flags).events(flags.types?.join(","), signal)) {
        await print(`${flags.json ? JSON.stringify(event) : eventLine(event)}\n`);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
      process.exitCode = interruptedExitCode;
    }
  }
}
