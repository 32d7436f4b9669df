import { errnoOf } from "../../core/errors.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { endWithoutReaders, say } from "../terminal/terminal.ts";

export class Mcp extends Command {
  static override summary = "Serve the cluster to an AI agent, over MCP.";
  static override description =
    "Speaks the Model Context Protocol on stdin and stdout, until stdin closes. The agent gets tools to submit, inspect and cancel tasks, and one for each task type. It gets only those that the access token allows. It can send the files below the current directory, unless that is your home, lies above it, or holds settings.";
  static override examples = [
    "blanket mcp",
    "blanket mcp --directory ~/frogs",
    "blanket mcp --context lab --read-only",
  ];
  static override flags = oclifFlags({
    "read-only": { kind: "switch", summary: "Offer no tool that submits or cancels a task." },
    directory: {
      kind: "text",
      value: "DIR",
      summary: "Let the agent send the files below this directory.",
      fallback: "the current directory",
    },
    ...connectionFlags,
  });

  async run(): Promise<void> {
    const { flags } = await this.parse(Mcp);
    const client = connect(flags);
    const { node, name } = await client.whoami();
    if (flags.directory !== undefined) enter(flags.directory);
    if (process.stdin.isTTY)
      say(`connected to ${node} as ${name}; waiting for an MCP client on stdin`);
    const { serve } = await import("../mcp/serve.ts");
    // A pending request to the node must not keep the process after its agent has gone.
    process.stdin.once("close", () => process.stdout.write("", () => process.exit()));
    endWithoutReaders();
    serve(client, { isReadOnly: flags["read-only"], isChosen: flags.directory !== undefined });
  }
}

/** The rules for uploads depend on the current directory. */
function enter(directory: string): void {
  try {
    process.chdir(directory);
  } catch (error) {
    const advice = `cannot open it (${errnoOf(error)}); pass the absolute path of a directory`;
    throw invalidFlag("--directory", directory, advice);
  }
}
