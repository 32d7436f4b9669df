import { nodeConfigSchema, typeFileSchema } from "../../contract/schema/for-editors.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { print } from "../terminal/terminal.ts";

export class Schema extends Command {
  static override summary = "Print a JSON Schema for your editor.";
  static override description =
    "With it, an editor completes, explains and checks the keys of a file. It needs no node and no network. `blanket validate` and `blanket config` also check what a schema cannot, such as durations and the order of steps.";
  static override examples = ["blanket schema type", "blanket schema config"];
  static override args = {
    schema: wordArgument({
      required: true,
      options: ["type", "config"],
      description: "`type` for task type files, or `config` for a node's configuration file.",
    }),
  };
  static override flags = {};

  async run(): Promise<void> {
    const { args } = await this.parse(Schema);
    await print(asJson(args.schema === "type" ? typeFileSchema() : nodeConfigSchema()));
  }
}
