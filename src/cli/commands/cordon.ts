import { changeNodes, nodeChangeFlags, nodesArgument } from "../actions/change-nodes.ts";
import { Command } from "../command.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";

export class Cordon extends Command {
  static override summary = "Stop nodes from accepting new tasks.";
  static override description =
    "Running tasks continue. The node stays cordoned until you run `blanket uncordon`.";
  static override examples = ["blanket cordon otter"];
  static override args = { node: nodesArgument };
  static override flags = oclifFlags(nodeChangeFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Cordon);
    await changeNodes(
      args.node,
      flags,
      (client, name) => client.cordonNode(name, true),
      ({ name }) =>
        `${name} is cordoned and accepts no new tasks (undo with blanket uncordon ${name})`,
    );
  }
}
