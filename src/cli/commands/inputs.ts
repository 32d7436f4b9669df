import { Command } from "../command.ts";
import type { FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { listInputs } from "../groups/inputs.ts";
import { print, sayWarnings } from "../terminal/terminal.ts";

const inputsFlags = {
  null: { kind: "switch", char: "0", summary: "End each path with a NUL byte, for xargs -0." },
  "allow-missing": {
    kind: "switch",
    summary: "Skip the members that have no file that matches PATTERN.",
  },
} as const satisfies FlagTable;

export class Inputs extends Command {
  static override summary = "List a task's input files in item order, from inside the task.";
  static override description = [
    "Prints the paths of the files in inputs/STEP/. The members of an array come in item order, whereas a shell's inputs/STEP/*/ puts 10 before 2. The files of one member are sorted by name. The command needs no node. Paths are relative in the task's own directory, and absolute elsewhere.",
    "If a member that succeeded has no match for PATTERN, the command prints no paths and exits with code 4. Members that did not succeed are skipped with a warning.",
  ].join("\n\n");
  static override examples = [
    "blanket inputs resize",
    "blanket inputs count '*.csv' -0 | xargs -0 -n 1 dirname",
    "blanket inputs nightly/count count.txt",
  ];
  static override args = {
    step: wordArgument({
      required: true,
      description: "A step or dependency of this task. Write a nested step as NAME/STEP.",
    }),
    pattern: wordArgument({
      description:
        "A file, directory or glob in each member's folder, as in outputs. Default: all files.",
    }),
  };
  static override flags = oclifFlags(inputsFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Inputs);
    const { paths, warnings } = await listInputs({ ...args, ...flags }, process.env, process.cwd());
    sayWarnings(warnings);
    await print(process.stdout.isTTY ? paths.toString() : paths);
  }
}
