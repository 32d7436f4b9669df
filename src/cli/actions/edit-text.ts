import type { TaskChanges } from "../../client/edit.ts";
import { sameData } from "../../core/compare.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TaskView } from "../../core/task/task-view.ts";

type Fields = Readonly<Record<string, unknown>>;

/** What people are given to edit: a task's fields as JSON, below lines that say how. */
export function editableText(task: TaskView): string {
  return `# ${task.type}, task ${task.id}: change what it will run with, save, and leave the editor.
# What you leave as it is stays so, and so do values that are ***. null takes a time back.
# Files: blanket edit ${task.id.slice(0, 8)} -f PATH, or --rm-file NAME.
${JSON.stringify(fieldsOf(task), undefined, 2)}
`;
}

function fieldsOf(task: TaskView): Fields {
  const { defaultEnv, tags, priority, notBefore, expires, timeout, onLost } = task;
  return { environment: defaultEnv, tags, priority, notBefore, expires, timeout, onLost };
}

/**
 * What the edited text changes; undefined where that is nothing. Only changes are sent: the text
 * holds what the type adds, and masked values, neither of which is the task's own.
 * @throws COMMAND_INVALID where it is no JSON
 */
export function changesIn(text: string, task: TaskView): TaskChanges | undefined {
  const before = fieldsOf(task);
  const after = readText(text);
  const changed = Object.entries(after).filter(([name, value]) => !sameData(value, before[name]));
  if (changed.length === 0) return undefined;
  const { environment, ...others } = Object.fromEntries(changed);
  if (environment === undefined) return others;
  return { ...others, environment: changedVariables(task.defaultEnv, environment) };
}

function readText(text: string): Fields {
  // No line of JSON begins so: texts in it hold no line ends.
  const json = text.replaceAll(/^\s*#.*$/gm, "");
  try {
    const fields: unknown = JSON.parse(json);
    if (typeof fields === "object" && fields !== null && !Array.isArray(fields)) {
      return fields as Fields;
    }
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : "it does not parse";
    throw new BlanketError("COMMAND_INVALID", `the text is no JSON (${why}).`, {}, cause);
  }
  throw new BlanketError("COMMAND_INVALID", "the text must be one JSON object, between { and }.");
}

/** Variables that are gone from the text are taken away. What is no object the node refuses. */
function changedVariables(before: Fields, given: unknown): Fields {
  if (typeof given !== "object" || given === null || Array.isArray(given)) return given as Fields;
  const after = given as Fields;
  const gone = Object.keys(before).filter((name) => !Object.hasOwn(after, name));
  return {
    ...Object.fromEntries(gone.map((name) => [name, null])),
    ...Object.fromEntries(Object.entries(after).filter(([name, value]) => value !== before[name])),
  };
}
