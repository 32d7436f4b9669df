import { readFileSync } from "node:fs";

import { Command } from "../command.ts";
import { shells } from "../complete/values.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { print } from "../terminal/terminal.ts";

export class Completion extends Command {
  static override summary = "Print a shell completion script for bash, zsh or fish.";
  static override description = [
    "The script completes commands, flags and flag values. It also fetches task ids, task types, nodes and workers from the node.",
    "To enable completion in every new shell, add the matching line to your shell's startup file. In zsh, add it after compinit.",
    [
      "    source <(blanket completion bash)   # ~/.bashrc",
      "    source <(blanket completion zsh)    # ~/.zshrc",
      "    blanket completion fish | source    # ~/.config/fish/config.fish",
    ].join("\n"),
    "To support another shell, call `blanket completion --line 'blanket show '`, which prints the completions for a partial command line.",
  ].join("\n\n");
  static override examples = [
    "source <(blanket completion bash)",
    "source <(blanket completion zsh)",
  ];
  static override args = {
    shell: wordArgument({ description: "One of bash, zsh or fish." }),
  };
  static override flags = oclifFlags({});

  async run(): Promise<void> {
    const { args } = await this.parse(Completion);
    const shell = shells.find((known) => known === args.shell);
    if (shell === undefined)
      throw invalidFlag("SHELL", args.shell ?? "", `use one of ${shells.join(", ")}`);
    const script = new URL(`../../../bin/completion/blanket.${shell}`, import.meta.url);
    await print(readFileSync(script, "utf8"));
  }
}
