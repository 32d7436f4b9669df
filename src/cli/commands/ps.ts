import { Command } from "@oclif/core/command";

import { BlanketError } from "../../core/errors.ts";
import { connect } from "../connect/connect.ts";
import { psFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { ps, readPsOptions } from "../ps/ps.ts";
import { watchPs } from "../ps/watch-ps.ts";
import { readScreen } from "../terminal/screen.ts";
import { print } from "../terminal/terminal.ts";
import { ownTerminal } from "../watch/terminal-page.ts";
import { untilQuit } from "../watch/until-quit.ts";

export class Ps extends Command {
  static override summary = "List active and recently ended tasks.";
  static override description =
    "Lists tasks that have not ended or that ended in the last hour, oldest first, followed by a summary line. With --all or --states, older tasks are included.";
  static override examples = [
    "blanket ps",
    "blanket ps -a -s ERROR,TIMEDOUT",
    "blanket ps -q -t render | xargs blanket cancel",
    "blanket ps -w -s RUNNING",
    "blanket ps --template '{{.id}} {{.state}}'",
  ];
  static override flags = oclifFlags(psFlags);

  async run(): Promise<void> {
    const { flags } = await this.parse(Ps);
    const options = readPsOptions(flags);
    if (flags.watch) {
      refuseWithoutTerminal();
      return untilQuit((signal) => watchPs(connect(flags), options, ownTerminal(), signal));
    }
    await print(await ps(connect(flags), options, { ...readScreen(process.env), now: Date.now() }));
  }
}

function refuseWithoutTerminal(): void {
  if (process.stdout.isTTY) return;
  throw new BlanketError(
    "COMMAND_INVALID",
    "--watch requires a terminal; in scripts, use `blanket events`.",
  );
}
