import { Command } from "../command.ts";
import { logIn } from "../connect/log-in.ts";
import { connectionFlags, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { print } from "../terminal/terminal.ts";

const loginFlags = {
  name: {
    kind: "text",
    value: "NAME",
    summary: "Name of the context.",
    fallback: "the host of the first address",
  },
  ca: { ...connectionFlags.ca, summary: "CA certificates to store with the addresses (PEM)." },
} as const satisfies FlagTable;

export class Login extends Command {
  static override summary = "Remember a cluster's addresses and your token.";
  static override description =
    "Reads an access token from stdin, or prompts for it on a terminal. Checks it with every node, stores it as a context in a file that only you can read, and makes that context the current one. With ssh:// addresses, it reads a token only if a node asks for one. See docs/connecting.md.";
  static override usage = "login URL[,URL…]";
  static override examples = [
    "blanket login https://rabbit:8773,https://otter:8773 --ca ca.pem --name lab",
    "blanket login ssh://ada@rabbit",
  ];
  static override args = {
    url: wordArgument({ required: true, description: "Comma-separated addresses of nodes." }),
  };
  static override flags = oclifFlags(loginFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Login);
    await print(`${await logIn(args.url, flags)}\n`);
  }
}
