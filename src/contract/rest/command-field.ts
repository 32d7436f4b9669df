import { fillSingleCommand } from "../../core/group/command/fill-command.ts";
import { shellLine } from "../../core/shell-word.ts";
import type { Submission } from "../../core/spec/submission.ts";
import { scriptVariable, typedVariable } from "../../core/task-type/command-variables.ts";
import { invalid } from "../schema/text-checks.ts";

/** Moves the field `command` into the variables. @throws FIELD_INVALID */
export function parseCommand(
  { type, command }: { readonly type: string; readonly command?: string | readonly string[] },
  environment: Submission["environment"],
  isArray: boolean,
): Pick<Submission, "command" | "environment"> {
  if (command === undefined) return { environment };
  const words = typeof command === "string" ? [command] : command;
  if (type !== "bash_task")
    throw invalid("command", `only a bash_task takes a command; ${type} has its own.`);
  const taken = [scriptVariable, typedVariable].find((name) => Object.hasOwn(environment, name));
  if (taken !== undefined)
    throw invalid("command", `the command is stored in the variable ${taken}; remove one of them.`);
  if (words.join("").trim() === "") throw invalid("command", "the command is empty.");
  if (words.some((word) => word.includes("\0") || !word.isWellFormed()))
    throw invalid("command", "the command has a NUL byte or a lone surrogate; remove it.");
  if (words.length > 1 && words[0]?.startsWith("#!"))
    throw invalid("command", "a #! script takes no arguments; give it as one string.");
  if (isArray)
    return { command: words, environment: { ...environment, [scriptVariable]: shellLine(words) } };
  const { variables } = fillSingleCommand(words, environment, "fields");
  return { environment: { ...environment, ...variables } };
}
