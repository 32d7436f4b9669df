import type { TaskChanges } from "../../client/edit.ts";
import { sameData } from "../../core/compare.ts";
import { BlanketError } from "../../core/errors.ts";
import { userFieldViewNames } from "../../core/spec/user-fields.ts";
import { editableVariables } from "../../core/task-type/command-variables.ts";
import type { TaskView } from "../../core/task/task-view.ts";

type Fields = Readonly<Record<string, unknown>>;

/** The file that opens in the editor: instructions, then the editable fields as JSON. */
export function editableText(task: TaskView): string {
  return `# ${task.type}, task ${task.id}: edit the fields, then save and quit.
# Unchanged fields and masked values (***) are kept. Set a time to null to clear it.
# To change files, run blanket edit ${task.id.slice(0, 8)} with -f PATH or --rm-file DEST.
${JSON.stringify(fieldsOf(task), undefined, 2)}
`;
}

function fieldsOf(task: TaskView): Fields {
  const options = userFieldViewNames.map((name) => [name, task[name]] as const);
  return {
    environment: editableVariables(task.defaultEnv),
    tags: task.tags,
    ...Object.fromEntries(options),
  };
}

/**
 * Returns the changed fields, or undefined if there are none. Unchanged fields must not be sent
 * back, because the text includes the type's defaults and masked values.
 * @throws COMMAND_INVALID if the text is not a JSON object
 */
export function changesIn(text: string, task: TaskView): TaskChanges | undefined {
  const before = fieldsOf(task);
  const after = readText(text);
  const changed = Object.entries(after).filter(([name, value]) => !sameData(value, before[name]));
  if (changed.length === 0) return undefined;
  // The text shows whole maps, but an edit names only the entries that change.
  const patches = changed.map(([name, value]) => {
    const isMap = ["environment", "labels", "resources", "driverOptions"].includes(name);
    return [name, isMap ? changedEntries((before[name] ?? {}) as Fields, value) : value] as const;
  });
  return Object.fromEntries(patches);
}

function readText(text: string): Fields {
  // Safe, because JSON strings cannot contain a raw newline, so no JSON line starts with #.
  const json = text.replaceAll(/^\s*#.*$/gm, "");
  try {
    const fields: unknown = JSON.parse(json);
    if (typeof fields === "object" && fields !== null && !Array.isArray(fields)) {
      return fields as Fields;
    }
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : "parse error";
    throw new BlanketError(
      "COMMAND_INVALID",
      `the edited file is not valid JSON (${why}).`,
      {},
      cause,
    );
  }
  throw new BlanketError("COMMAND_INVALID", "the edited file must contain one JSON object.");
}

/** Deleted entries become null. A non-object is passed on for the node to reject. */
function changedEntries(before: Fields, given: unknown): Fields {
  if (typeof given !== "object" || given === null || Array.isArray(given)) return given as Fields;
  const after = given as Fields;
  const gone = Object.keys(before).filter((name) => !Object.hasOwn(after, name));
  return {
    ...Object.fromEntries(gone.map((name) => [name, null])),
    ...Object.fromEntries(Object.entries(after).filter(([name, value]) => value !== before[name])),
  };
}
