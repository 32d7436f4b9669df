import { Command } from "@oclif/core/command";

import { placedProblem } from "../../core/task-type/task-type.ts";
import type { TaskTypeView } from "../../core/task-type/type-view.ts";
import { asJson } from "../actions/submit.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { harmless } from "../present/width.ts";
import { print } from "../terminal/terminal.ts";

export class Validate extends Command {
  static override summary = "Check task types for errors.";
  static override description =
    "Prints each problem as FILE:LINE:COLUMN: MESSAGE. Exits with code 1 if any type is invalid. `blanket task-validate` is an alias.";
  static override examples = ["blanket validate", "blanket validate bash_task"];
  static override args = {
    type: wordArgument({ description: "Task type to check. Default: all types." }),
  };
  static override flags = oclifFlags({ ...connectionFlags, ...jsonFlag });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Validate);
    const client = connect(flags);
    const types =
      args.type === undefined ? await client.taskTypes() : [await client.taskType(args.type)];
    const answers = types.map(({ name, configFile, valid, problems }) => ({
      name,
      configFile,
      valid,
      problems,
    }));
    await print(
      flags.json ? asJson(answers) : answers.map(reportType).join("") || "no task types\n",
    );
    if (types.some(({ valid }) => !valid)) process.exitCode = 1;
  }
}

type Report = Pick<TaskTypeView, "name" | "configFile" | "valid" | "problems">;

function reportType({ name, configFile, valid, problems }: Report): string {
  const lines = problems.map((problem) => placedProblem(configFile, problem));
  if (valid) lines.unshift(`${name} is valid`);
  return lines.map((line) => `${harmless(line)}\n`).join("");
}
