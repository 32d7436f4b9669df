import { commit, version } from "../../core/version.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { print } from "../terminal/terminal.ts";

export class Version extends Command {
  static override summary = "Print the version and build information.";
  static override description = "`blanket --version` does the same.";
  static override examples = ["blanket version", "blanket version --json"];
  static override flags = oclifFlags(jsonFlag);

  async run(): Promise<void> {
    const { flags } = await this.parse(Version);
    const platform = `${process.platform}-${process.arch}`;
    const facts = { version, commit, node: process.version, platform };
    const build = [`Node ${process.version}`, platform];
    if (commit !== null) build.push(`commit ${commit}`);
    await print(flags.json ? asJson(facts) : `blanket ${version} (${build.join(", ")})\n`);
  }
}
