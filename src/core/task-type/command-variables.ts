// The variables in which a `bash_task` keeps its command.

import { BlanketError } from "../errors.ts";
import { commandInComment, withoutTypedComment } from "../older-data/typed-comment.ts";

type Variables = Readonly<Record<string, string>>;

/** Has the script that bash runs. */
export const scriptVariable = "DEFAULT_COMMAND";

/**
 * Has the command as it was typed, if the script was made from that. As a variable, it reaches
 * members, retries and exports in the same way on nodes of every release.
 */
export const typedVariable = "BLANKET_COMMAND";

/** A longer command would take too much of the room in a spec, if it stood there twice. */
const typedCharactersMax = 4_000;

export function commandVariables(script: string, typed: string): Variables {
  const isKept = typed !== script && typed.length <= typedCharactersMax;
  return { [scriptVariable]: script, ...(isKept && { [typedVariable]: typed }) };
}

/** The command for a title. */
export function typedCommandOf(variables: Variables): string | undefined {
  const script = variables[scriptVariable];
  if (script === undefined) return undefined;
  return variables[typedVariable] ?? commandInComment(script) ?? script;
}

/** For an editor, which shows only the script that runs. */
export function editableVariables({ [typedVariable]: _typed, ...others }: Variables): Variables {
  const script = others[scriptVariable];
  if (script === undefined) return others;
  return { ...others, [scriptVariable]: withoutTypedComment(script) };
}

/**
 * Completes an edit of the variables, so that no title describes a script that has been replaced.
 * @throws FIELD_INVALID
 */
export function withTitleKeptTrue(
  before: Variables,
  changes: Readonly<Record<string, string | null>>,
): typeof changes {
  const typed = changes[typedVariable];
  if (typeof typed === "string" && typed !== before[typedVariable]) {
    const message = `${typedVariable} only records how the command was typed; to run another, change ${scriptVariable}.`;
    throw new BlanketError("FIELD_INVALID", message, { field: "environment", name: typedVariable });
  }
  const script = changes[scriptVariable];
  if (script === undefined || script === before[scriptVariable]) return changes;
  return {
    ...changes,
    [scriptVariable]: script && withoutTypedComment(script),
    [typedVariable]: null,
  };
}
