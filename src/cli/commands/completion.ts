import { readFileSync } from "node:fs";

import { Command } from "@oclif/core/command";

import { shells } from "../complete/values.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { print } from "../terminal/terminal.ts";

export class Completion extends Command {
  static override summary = "Print a script that completes command lines in bash, zsh or fish.";
  static override description = [
    "It completes commands, flags and their values, and what the node knows that the line is for: ids of tasks, task types, nodes and workers.",
    "To have it in every shell, put the first example into ~/.bashrc, the second into ~/.zshrc, behind compinit, or `blanket completion fish | source` into ~/.config/fish/config.fish.",
    "For other shells: `blanket completion --line 'blanket show '` says what may stand at the end of a line.",
  ].join("\n\n");
  static override examples = [
    "source <(blanket completion bash)",
    "source <(blanket completion zsh)",
  ];
  static override args = {
    shell: wordArgument({ description: "bash, zsh or fish." }),
  };
  static override flags = oclifFlags({});

  async run(): Promise<void> {
    const { args } = await this.parse(Completion);
    const shell = shells.find((known) => known === args.shell);
    if (shell === undefined)
      throw invalidFlag("SHELL", args.shell ?? "", `write ${shells.join(", ")}`);
    const script = new URL(`../../../bin/completion/blanket.${shell}`, import.meta.url);
    await print(readFileSync(script, "utf8"));
  }
}
