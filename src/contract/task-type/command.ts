import { limits } from "../../core/limits.ts";
import { posixShellOf } from "../../core/task-type/executor.ts";
import { type ExecutorChoice, interpreterOf, obeysShebang } from "../../core/task-type/shebang.ts";
import type { TypeProblem } from "../../core/task-type/task-type.ts";
import { parseTemplate, templateNames, type Template } from "../../core/task-type/template.ts";

export type CommandReading =
  | { readonly kind: "command"; readonly command: Template }
  | { readonly kind: "problems"; readonly problems: readonly TypeProblem[] };

/** Parses a type's command. Lines and columns of problems are relative to the command string. */
export function readCommand(
  command: string,
  choice: ExecutorChoice,
  key = "command",
): CommandReading {
  const fault = unfit(command, key);
  if (fault !== undefined) return { kind: "problems", problems: [{ key, message: fault }] };
  const named = obeysShebang(choice) ? interpreterOf(command) : undefined;
  const executor = named?.program ?? choice.executor;
  const reading = parseTemplate(command, executor);
  const problems =
    reading.kind === "problems" ? reading.problems : lateNames(reading.template, executor);
  if (reading.kind === "template" && problems.length === 0) {
    return { kind: "command", command: reading.template };
  }
  return {
    kind: "problems",
    problems: problems.map((problem) => ({ key, ...problem })),
  };
}

function unfit(command: string, key: string): string | undefined {
  if (command.trim() === "") return `${key} is blank: set it to the command to run.`;
  if (new TextEncoder().encode(command).length <= limits.commandBytesMax) return undefined;
  return `${key} exceeds the system's length limit: move it to a script next to this file and list the script in files_to_include.`;
}

const memberNames: readonly string[] = ["BLANKET_ITEM", "BLANKET_INDEX"];

/** Other `BLANKET_` variables are not set yet when the command template is expanded. */
function lateNames(template: Template, executor: string): readonly Omit<TypeProblem, "key">[] {
  const quoted = posixShellOf(executor) !== undefined;
  return templateNames(template)
    .filter((name) => name.startsWith("BLANKET_") && !memberNames.includes(name))
    .map((name) => {
      const advice = quoted ? `write $${name}` : `read ${name} from the environment`;
      return {
        message: `{{.${name}}} cannot be used, because the variable is only set while the task runs: ${advice}.`,
      };
    });
}
