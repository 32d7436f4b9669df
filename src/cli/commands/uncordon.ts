import { changeNodes, nodeChangeFlags, nodesArgument } from "../actions/change-nodes.ts";
import { Command } from "../command.ts";
import { connectWaking } from "../connect/waking.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";

export class Uncordon extends Command {
  static override summary = "Allow cordoned or fenced nodes to accept tasks again.";
  static override examples = ["blanket uncordon otter"];
  static override args = { node: nodesArgument };
  static override flags = oclifFlags(nodeChangeFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Uncordon);
    await changeNodes(
      args.node,
      flags,
      (client, name) => client.cordonNode(name, false),
      ({ name }) => `${name} is accepting tasks again`,
      // No task wakes a cordoned machine, so nothing else would bring it back.
      connectWaking(flags),
    );
  }
}
