// The parts of a task type that a message must mask.

import { isTable } from "../input/is-table.ts";
import type { TaskSpec } from "../spec/spec.ts";
import { typeEnvironment, type Environment } from "../task-type/environment.ts";
import { posixShellOf } from "../task-type/executor.ts";
import { typeToRun } from "../task-type/run-variables.ts";
import { evalCommand } from "../task-type/shebang.ts";
import type { Template } from "../task-type/template.ts";
import type { TypeEntry } from "../task-type/type-entry.ts";

interface TypeFacts {
  readonly commands: readonly string[];
  readonly isShell: boolean;
  readonly defaults: Environment;
  readonly secrets: readonly string[];
}

/** Without the type, the task may still have its command in a variable. */
export function typeFacts(
  entry: TypeEntry | undefined,
  task: Pick<TaskSpec, "step" | "cleanupOf">,
): TypeFacts {
  const type = entry?.type && typeToRun(entry.type, task);
  if (type === undefined || type.command.source === "")
    return documentFacts(entry?.document ?? { command: evalCommand });
  return {
    commands: [withVariables(type.command)],
    isShell: posixShellOf(type.executor) !== undefined,
    defaults: typeEnvironment(type, {}),
    secrets: type.secrets,
  };
}

/** The value of `{{.NAME}}` is a variable's, like that of `$NAME`. */
function withVariables({ parts }: Template): string {
  return parts.map((part) => (part.kind === "text" ? part.text : `\${${part.name}}`)).join("");
}

type Table = Readonly<Record<string, unknown>>;

/** For a whole workflow, and for another node's type, which arrives unparsed. */
function documentFacts(document: Table): TypeFacts {
  const tables = tablesIn(document);
  const { executor = "bash" } = document;
  const commands = tables.flatMap(({ command, wait_for: check }) => [command, check]);
  const defaults = tables.flatMap(({ name, value }) =>
    isText(name) && value !== undefined
      ? [[name, isText(value) ? value : JSON.stringify(value)]]
      : [],
  );
  return {
    commands: commands.filter(isText),
    isShell: isText(executor) && posixShellOf(executor) !== undefined,
    defaults: Object.fromEntries(defaults),
    secrets: tables.flatMap(({ secrets }) => secrets).filter(isText),
  };
}

function tablesIn(value: unknown): readonly Table[] {
  if (Array.isArray(value)) return value.flatMap(tablesIn);
  return isTable(value) ? [value, ...Object.values(value).flatMap(tablesIn)] : [];
}

function isText(value: unknown): value is string {
  return typeof value === "string";
}
