import { webDirectory } from "../../config/web-files.ts";
import { Command } from "../command.ts";
import type { FlagTable } from "../flags/flag-table.ts";
import { nodeFlags } from "../flags/node-flags.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { assertHasNode } from "../install/node-support.ts";
import { print, say } from "../terminal/terminal.ts";
import { installWeb, removeWeb } from "../web/install-web.ts";
import { findRunningNode, hasNodeData } from "../web/running-node.ts";

const webFlags = {
  data: {
    ...nodeFlags.data,
    fallback: "that of the node that runs on this machine, or else that of `blanket node`",
  },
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
    verb: wordArgument({ required: true, description: "install or remove." }),
  };
  static override flags = oclifFlags(webFlags);

  async run(): Promise<void> {
    assertHasNode(this.id);
    const { args, flags } = await this.parse(Web);
    const { verb: action } = args;
    if (action !== "install" && action !== "remove") {
      throw invalidFlag("the action", action, "use install or remove");
    }
    const { force, ...given } = flags;
    const isNamed = Boolean(given.data ?? given.config ?? process.env["BLANKET_DATA"]);
    const node = isNamed ? undefined : await findRunningNode();
    const { resolveConfig } = await import("../../node/config/resolve-config.ts");
    const { dataDirectory } = node ?? resolveConfig({ flags: given, environment: process.env });
    const target = webDirectory(dataDirectory);
    if (action === "remove") {
      const wasThere = await removeWeb(dataDirectory, force);
      return print(wasThere ? `Removed ${target}.\n` : `There is no web UI in ${target}.\n`);
    }
    // Root may install the files for a node that runs as another user.
    process.umask(0o022);
    await installWeb(dataDirectory, force);
    if (!hasNodeData(dataDirectory)) {
      say(
        `blanket: warning: no node has used ${dataDirectory} yet; if your node has another data directory, pass --data.`,
      );
    }
    const where = node === undefined ? "The node serves it at /ui/" : `Open ${node.url}/ui/`;
    return print(`Installed the web UI in ${target}.\n${where}\n`);
  }
}
