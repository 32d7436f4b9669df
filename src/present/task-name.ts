import { typedCommandOf } from "../core/task-type/command-variables.ts";
import type { TaskView } from "../core/task/task-view.ts";
import { harmless } from "./harmless.ts";

/** Of a command, only this many characters are shown. */
const charactersMax = 1_000;

/** Stands for a command that the caller may not see. */
export const privateName = "(private)";

/** The task's name, or else its place in a group, or else its `commandText`. Always one line. */
export function taskName(task: TaskView): string {
  if (task.name) return harmless(task.name);
  if (task.private && !task.parent) return privateName;
  return task.parent ? memberName(task) : commandText(task.type, task.defaultEnv);
}

function memberName({ step, type, index, item }: TaskView): string {
  const place = index === null ? [] : [`#${index}`, item === String(index) ? "" : item];
  return oneLine([step ?? type, ...place].join(" "));
}

/** The command, or else the type and its variables. Always one line. */
export function commandText(type: string, defaultEnv: TaskView["defaultEnv"]): string {
  const command = type === "bash_task" ? typedCommandOf(defaultEnv)?.trim() : undefined;
  const variables = Object.entries(defaultEnv).filter(([name]) => !name.startsWith("BLANKET_"));
  return oneLine(command || [type, ...variables.map((pair) => pair.join("="))].join(" "));
}

/** A whole script, with its line breaks and indentation. */
export function commandLines(command: string): string {
  const lines = command.trimEnd().replaceAll("\t", "    ").split("\n");
  return lines.map((line) => harmless(line)).join("\n");
}

function oneLine(text: string): string {
  const start = text.length > charactersMax ? `${text.slice(0, charactersMax)}…` : text;
  return harmless(start).replaceAll(/\s+/g, " ").trim();
}
