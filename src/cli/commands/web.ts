import { webDirectory } from "../../config/web-files.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { nodeFlags } from "../flags/node-flags.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, refuseFlags } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { assertHasNode } from "../install/node-support.ts";
import { print, say } from "../terminal/terminal.ts";
import { installWeb, removeWeb } from "../web/install-web.ts";
import { printLink } from "../web/link.ts";
import { findRunningNode, hasNodeData } from "../web/running-node.ts";

const installFlags = {
  data: {
    ...nodeFlags.data,
    fallback: "that of the node that runs on this machine, or else that of `blanket node`",
  },
  config: nodeFlags.config,
  force: { kind: "switch", summary: "Also delete files that were placed by hand." },
} as const satisfies FlagTable;

const linkFlags = { ...connectionFlags, ...jsonFlag };

export class Web extends Command {
  static override summary = "Install or remove the web UI, or print a sign-in link.";
  static override description =
    "`install` copies the UI into the data directory of a node on this machine, and the node serves it at /ui/ without a restart. `remove` deletes it. After an upgrade, the node serves the new version's UI by itself. See docs/web-ui.md.\n\n`link` prints a link that signs a browser in with your own rights, and its QR code at a terminal. It works once, for five minutes. You need an admin token, or to be a local user with full rights or an account. Other tokens, tasks and callers that only --insecure admits get no link. See docs/connecting.md#sign-in-a-browser.";
  static override usage = "web install|remove|link";
  static override examples = ["blanket web install", "blanket web link", "blanket web remove"];
  static override args = {
    verb: wordArgument({ required: true, description: "install, remove or link." }),
  };
  static override flags = oclifFlags({ ...installFlags, ...linkFlags });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Web);
    const { verb: action } = args;
    if (action === "link") {
      refuseFlags(flags, Object.keys(installFlags), "does not apply to `blanket web link`");
      return printLink(connect(flags), flags.json);
    }
    assertHasNode(this.id);
    if (action !== "install" && action !== "remove") {
      throw invalidFlag("the action", action, "use install, remove or link");
    }
    refuseFlags(flags, Object.keys(linkFlags), "applies only to `blanket web link`");
    const { force, data, config } = flags;
    const isNamed = Boolean(data ?? config ?? process.env["BLANKET_DATA"]);
    const node = isNamed ? undefined : await findRunningNode();
    const { resolveConfig } = await import("../../node/config/resolve-config.ts");
    const { dataDirectory } =
      node ?? resolveConfig({ flags: { data, config }, environment: process.env });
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
