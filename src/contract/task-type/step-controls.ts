import { quoted } from "../../core/input/text.ts";
import { limits } from "../../core/limits.ts";
import { placeholdersIn, type StepControls } from "../../core/task-type/step-controls.ts";
import type { Variable } from "../../core/task-type/task-type.ts";
import { readActions } from "../../core/task-type/template-actions.ts";
import { isVariableName, nameAdvice } from "../../core/task-type/variable.ts";
import { readValues } from "./step-items.ts";
import type { StepTable } from "./step-schema.ts";
import type { Note } from "./variables.ts";

/** Reads the keys that a step shares with its sensor. */
export function readConditions(table: StepTable, note: Note): StepControls {
  return {
    ...(table.allow_failure === true && { allowsFailure: true }),
    ...(table.only_if && { onlyIf: readOnlyIf(table.only_if, note) }),
  };
}

function readOnlyIf(table: Readonly<Record<string, unknown>>, note: Note) {
  const entries = Object.entries(table).map(([name, given]) => {
    const key = `only_if.${name.slice(0, limits.valueCharactersMax)}`;
    const values = readValues(key, [given].flat(), note);
    if (!isVariableName(name))
      note(key, `${quoted(name)} is not a valid variable name: ${nameAdvice}.`);
    if (values.length === 0)
      note(key, `${key} has no value, so the step would never run: add one.`);
    return [name, values] as const;
  });
  if (entries.length === 0) note("only_if", "only_if is empty: add a condition, or remove it.");
  return Object.fromEntries(entries);
}

export function readApproval({ approve }: StepTable, note: Note): StepControls {
  for (const { message } of readActions(approve ?? "").faults) note("approve", message);
  return approve === undefined ? {} : { approve };
}

/** The step's own variables that have placeholders, and nothing else between double braces. */
export function readTemplates(own: readonly Variable[]): StepControls {
  const entries = own.flatMap(({ name, value = "" }) =>
    placeholdersIn(value).length > 0 && readActions(value).faults.length === 0
      ? [[name, value] as const]
      : [],
  );
  return entries.length === 0 ? {} : { templates: Object.fromEntries(entries) };
}
