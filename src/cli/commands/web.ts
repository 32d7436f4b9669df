import { Command } from "@oclif/core/command";

import { webDirectory } from "../../config/web-files.ts";
import type { FlagTable } from "../flags/flag-table.ts";
import { nodeFlags } from "../flags/node-flags.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { print } from "../terminal/terminal.ts";
import { installWeb, removeWeb } from "../web/install-web.ts";

const webFlags = {
  data: nodeFlags.data,
  config: nodeFlags.config,
  force: { kind: "switch", summary: "Also delete files that were placed by hand." },
} as const satisfies FlagTable;

export class Web extends Command {
  static override summary = "Install or remove the web UI of a node on this machine.";
  static override description =
    "`install` copies the UI into the node's data directory, and the node serves it at /ui/ without a restart. `remove` deletes it. After an upgrade, the node serves the new version's UI by itself. See docs/web-ui.md.";
  static override usage = "web install|remove";
  static override examples = ["blanket web install", "blanket web remove"];
  static override args = {
    action: wordArgument({ required: true, description: "install or remove." }),
  };
  static override flags = oclifFlags(webFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Web);
    const { action } = args;
    if (action !== "install" && action !== "remove") {
      throw invalidFlag("the action", action, "use install or remove");
    }
    const { force, ...given } = flags;
    const { resolveConfig } = await import("../../node/config/resolve-config.ts");
    const { dataDirectory } = resolveConfig({ flags: given, environment: process.env });
    const target = webDirectory(dataDirectory);
    if (action === "install") {
      await installWeb(dataDirectory, force);
      await print(`Installed the web UI in ${target}.\n`);
    } else if (await removeWeb(dataDirectory, force)) await print(`Removed ${target}.\n`);
    else await print(`The web UI is not installed in ${target}.\n`);
  }
}
