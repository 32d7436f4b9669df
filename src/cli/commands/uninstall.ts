import { Command } from "../command.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { forEachHost, type Host, hostFlags, labelOf, readHosts, refuse } from "../install/hosts.ts";
import { confirm } from "../terminal/terminal.ts";

export class Uninstall extends Command {
  static override summary = "Remove what `blanket add` has installed, and keep the data.";
  static override description =
    "Stops the node, and removes its service and the program. It refuses a node that is running tasks. To take a machine out of the cluster for good, first run `blanket drain NAME --evacuate`, and afterwards `blanket rm node NAME`. See docs/install.md#uninstall.";
  static override usage = "uninstall [[USER@]HOST…]";
  static override examples = ["blanket uninstall otter", "blanket uninstall otter --purge -y"];
  static override args = {
    host: wordArgument({
      multiple: true,
      description: "A destination for ssh. Omit it for this machine.",
    }),
  };
  static override flags = oclifFlags({
    purge: { kind: "switch", summary: "Also delete the data directory and the config file." },
    yes: { kind: "switch", char: "y", summary: "Do not ask before --purge." },
    ...hostFlags,
  });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Uninstall);
    const hosts = args.host?.length ? readHosts(args.host) : [{ host: undefined }];
    if (flags.purge && !flags.yes)
      await confirm(`Delete all tasks, logs and results on ${hosts.map(labelOf).join(", ")}?`);
    await forEachHost<Host>(hosts, flags, "together", (session, facts) => {
      refuse(facts.current === "" && "`blanket add` has not installed Blanket for this user.");
      return session.run({ action: "uninstall", isPurged: flags.purge }, facts);
    });
  }
}
