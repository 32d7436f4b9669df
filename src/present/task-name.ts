import { isSecretName, masked } from "../core/task-type/mask.ts";
import type { TaskView } from "../core/task/task-view.ts";
import { harmless } from "./harmless.ts";

/** `NAME=value`, `--name=value` or `--name value`, up to the start of the value. */
const setting = /(?<![\w-])(?:([\w-]+)=|(--[\w-]+) (?!-))/g;
const shellWord = /^(?:'[^']*'?|"[^"]*"?|\\.|[^ '"])*/;

/** Of a command, only this many characters are shown. */
const charactersMax = 1_000;

/** The task's name, or else its command, or else its type and variables. Always one line. */
export function taskName(task: TaskView): string {
  // A 0.1.0 node sends no name.
  return task.name ? harmless(task.name) : commandText(task.type, task.defaultEnv);
}

/** The command, or else the type and its variables. Always one line. */
export function commandText(type: string, defaultEnv: TaskView["defaultEnv"]): string {
  const command = type === "bash_task" ? defaultEnv["DEFAULT_COMMAND"]?.trim() : undefined;
  const text =
    command || [type, ...Object.entries(defaultEnv).map((pair) => pair.join("="))].join(" ");
  const start = text.length > charactersMax ? `${text.slice(0, charactersMax)}…` : text;
  return maskSettings(harmless(start).replaceAll(/\s+/g, " ").trim());
}

/** The node masks variables by their names, but does not look for such names inside a command. */
function maskSettings(line: string): string {
  let shown = "";
  let from = 0;
  for (const { 0: whole, 1: variable, 2: flag, index } of line.matchAll(setting)) {
    if (index < from || !isSecretName(variable ?? flag ?? "")) continue;
    const start = index + whole.length;
    shown += line.slice(from, start) + masked;
    from = start + (shellWord.exec(line.slice(start))?.[0].length ?? 0);
  }
  return shown + line.slice(from);
}
