import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { jsonFlag } from "../flags/flag-table.ts";
import { nodeFlags, readNodeFlags } from "../flags/node-flags.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { assertHasNode } from "../install/node-support.ts";
import { renderConfig } from "../present/config.ts";
import { readScreen } from "../terminal/screen.ts";
import { print, say } from "../terminal/terminal.ts";

export class Config extends Command {
  static override summary = "Show node settings and where each one comes from.";
  static override description =
    "Takes the same flags as `blanket node` and prints the settings that a node would start with. It does not contact a node. To see the settings of a running node, call `GET /config/`.";
  static override examples = ["blanket config", "blanket config --config node.toml --json"];
  static override flags = oclifFlags({ ...nodeFlags, ...jsonFlag });
  static override usualFlags = {
    Flags: ["config", "data", "json"],
  };

  async run(): Promise<void> {
    const { json, ...flags } = (await this.parse(Config)).flags;
    const given = await readNodeFlags(flags);
    const { resolveConfig } = await import("../../node/config/resolve-config.ts");
    const { shownConfig } = await import("../../node/config/shown-config.ts");
    const config = resolveConfig({ flags: given, environment: process.env });
    for (const note of config.notes) say(note);
    const shown = shownConfig(config);
    await print(json ? asJson(shown) : renderConfig(shown, readScreen(process.env)));
  }
}

/** @throws CONFIG_INVALID if a node would not start with this environment and no flags */
export async function checkConfig(environment: NodeJS.ProcessEnv): Promise<void> {
  assertHasNode("config");
  const { resolveConfig } = await import("../../node/config/resolve-config.ts");
  resolveConfig({ flags: {}, environment });
}
