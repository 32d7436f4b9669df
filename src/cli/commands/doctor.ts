import { Command } from "@oclif/core/command";

import { asJson } from "../actions/submit.ts";
import { connect } from "../connect/connect.ts";
import { examine } from "../doctor/examine.ts";
import { renderFindings } from "../doctor/render-findings.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readScreen } from "../terminal/screen.ts";
import { print } from "../terminal/terminal.ts";

export class Doctor extends Command {
  static override summary = "Look for what is wrong with a node; exit 1 where anything is.";
  static override description = [
    "Says of each thing whether it is ok, a note (worth knowing, and no fault) or bad: the node's version and that of Node.js, how the keeper starts commands, room on the disk, open files, ports, clocks, task types that can't run there and why, and whether other nodes have the same tasks.",
    "    bad   records  badger is away since 4m; if for good: blanket rm node badger\n    note  types    render can't run here: the node lacks gpu",
  ].join("\n\n");
  static override examples = ["blanket doctor", "blanket doctor -u otter:8773"];
  static override flags = oclifFlags({ ...connectionFlags, ...jsonFlag });

  async run(): Promise<void> {
    const { flags } = await this.parse(Doctor);
    const client = connect(flags);
    const [version, status, nodes, types] = await Promise.all([
      client.version(),
      client.status(),
      client.nodes(),
      client.taskTypes(),
    ]);
    const findings = examine({ url: client.url, version, status, nodes, types, now: Date.now() });
    await print(flags.json ? asJson(findings) : renderFindings(findings, readScreen(process.env)));
    if (findings.some(({ state }) => state === "bad")) process.exitCode = 1;
  }
}
