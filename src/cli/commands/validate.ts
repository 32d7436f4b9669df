import { typeWarnings } from "../../core/group/type-warnings.ts";
import { unappliedHooks } from "../../core/hook/hook.ts";
import { unappliedSchedules } from "../../core/named/applied-type.ts";
import { placedProblem } from "../../core/task-type/task-type.ts";
import { stepNamesOf } from "../../core/task-type/type-view.ts";
import { harmless } from "../../present/harmless.ts";
import { differingNodes, typeDifference } from "../../present/type-difference.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { print } from "../terminal/terminal.ts";
import type { TypeReport } from "../validate/validate-files.ts";

export class Validate extends Command {
  static override summary = "Check task types for errors.";
  static override description =
    "Prints each problem as FILE:LINE:COLUMN: MESSAGE. Exits with code 1 if any type is invalid. Also names the nodes on which a type's file differs, which is not an error. Checking a path needs no node, so it does not check that the types which steps run exist. `blanket task-validate` is an alias.";
  static override examples = ["blanket validate", "blanket validate bash_task"];
  static override args = {
    type: wordArgument({
      multiple: true,
      description:
        "A task type's name, its file, or a directory such as task-types/. A path must contain a slash or end in .toml, .json or .msgpack. Default: all of the node's types.",
    }),
  };
  static override flags = oclifFlags({ ...connectionFlags, ...jsonFlag });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Validate);
    // The schema takes long to load, and help does not need it.
    const { validateFiles, validateNesting, validateView } =
      await import("../validate/validate-files.ts");
    const all = args.type === undefined ? await connect(flags).taskTypes() : undefined;
    const read = (all ?? []).map(validateView);
    for (const word of args.type ?? []) {
      if (isPath(word)) read.push(...validateFiles(word));
      else read.push(validateView(await connect(flags).taskType(word)));
    }
    const known = all ?? (read.some(isNodeWorkflow) ? await connect(flags).taskTypes() : []);
    const types = validateNesting(read, known);
    const warningsOn = (type: TypeReport) => [
      ...(type.sizeWarning === undefined ? [] : [type.sizeWarning]),
      ...(type.valid ? typeWarnings(type, isNodeWorkflow(type) ? known : undefined, types) : []),
    ];
    const answers = types.map((type) => {
      const { name, configFile, valid, problems } = type;
      const notes = notesOn(type);
      const warnings = warningsOn(type);
      const differsOn = differingNodes(type);
      const steps = valid ? stepNamesOf(type) : [];
      return {
        name,
        configFile,
        valid,
        problems,
        ...(steps.length > 0 && { steps }),
        ...(differsOn.length > 0 && { differsOn }),
        ...(notes.length > 0 && { notes }),
        ...(warnings.length > 0 && { warnings }),
      };
    });
    const reports = types.map((type) => reportType(type, warningsOn(type)));
    await print(flags.json ? asJson(answers) : reports.join("") || "no task types\n");
    if (types.some(({ valid }) => !valid)) process.exitCode = 1;
  }
}

function isNodeWorkflow(type: TypeReport): boolean {
  return type.nodes !== undefined && stepNamesOf(type).length > 0;
}

function isPath(word: string): boolean {
  return /\/|^\.\.?$|\.(?:toml|json|msgpack)$/i.test(word);
}

function notesOn({ source, schedule, hook, configFile }: TypeReport): readonly string[] {
  const isUnapplied = (tables: unknown) =>
    source !== "cluster" && Array.isArray(tables) && tables.length > 0;
  return [
    ...(isUnapplied(schedule) ? [unappliedSchedules(configFile)] : []),
    ...(isUnapplied(hook) ? [unappliedHooks(configFile)] : []),
  ];
}

function reportType(type: TypeReport, warnings: readonly string[]): string {
  const { name, configFile, valid, problems } = type;
  const lines = problems.map((problem) => placedProblem(configFile, problem));
  const steps = stepNamesOf(type).join(", ");
  if (valid) lines.unshift(`${name} is valid${steps && ` (steps: ${steps})`}`);
  lines.push(...notesOn(type), ...warnings.map((warning) => `warning: ${warning}`));
  const difference = typeDifference(type);
  if (difference !== undefined) lines.push(`the file of ${name} ${difference}`);
  return lines.map((line) => `${harmless(line)}\n`).join("");
}
