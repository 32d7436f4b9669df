import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { endWithoutReaders, say } from "../terminal/terminal.ts";

export class Mcp extends Command {
  static override summary = "Serve the cluster to an AI agent, over MCP.";
  static override description =
    "Speaks the Model Context Protocol on stdin and stdout, until stdin closes. The agent gets tools to submit, inspect and cancel tasks, and one for each task type. It gets only those that the access token allows.";
  static override examples = ["blanket mcp", "blanket mcp --context lab --read-only"];
  static override flags = oclifFlags({
    "read-only": { kind: "switch", summary: "Offer no tool that submits or cancels a task." },
    ...connectionFlags,
  });

  async run(): Promise<void> {
    const { flags } = await this.parse(Mcp);
    const client = connect(flags);
    const { node, name } = await client.whoami();
    if (process.stdin.isTTY)
      say(`connected to ${node} as ${name}; waiting for an MCP client on stdin`);
    const { serve } = await import("../mcp/serve.ts");
    // A pending request to the node must not keep the process after its agent has gone.
    process.stdin.once("close", () => process.stdout.write("", () => process.exit()));
    endWithoutReaders();
    serve(client, flags["read-only"]);
  }
}
