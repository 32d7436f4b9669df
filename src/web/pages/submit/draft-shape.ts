import {
  optionFields,
  optionsIn,
  rowFields,
  rowsIn,
  storableTaskField,
  storableValue,
  taskFieldLabel,
} from "../../task-form/draft-fields.ts";
import { commandVariable } from "../../task-form/form-type.ts";
import { entriesAt, prefixed, type Shape } from "../../ui/draft-changes.ts";
import type { Draft, Upload } from "./draft.ts";

const valuePrefix = "value ";
const hiddenPrefix = "hidden ";
const filePrefix = "file ";

/** The rest of the field's name, if it has this prefix. */
function after(prefix: string, field: string): string | undefined {
  return field.startsWith(prefix) ? field.slice(prefix.length) : undefined;
}

export const submitShape: Shape<Draft> = {
  fieldsOf: ({ values, hidden, extras, secrets, uploads, options }) => ({
    ...prefixed(
      valuePrefix,
      [...values].filter(([, value]) => value !== ""),
    ),
    ...prefixed(
      hiddenPrefix,
      [...hidden].map((name) => [name, true]),
    ),
    ...rowFields("variable", extras),
    ...rowFields("secret", secrets),
    // A directory is stored as several parts with one path.
    ...prefixed(
      filePrefix,
      Map.groupBy(uploads, ({ path }) => path),
    ),
    ...optionFields(options),
  }),
  formOf: (fields, current) => ({
    ...current,
    values: new Map(entriesAt<string>(valuePrefix, fields)),
    hidden: new Set(entriesAt(hiddenPrefix, fields).map(([name]) => name)),
    extras: rowsIn("variable", fields),
    secrets: rowsIn("secret", fields),
    uploads: entriesAt<readonly Upload[]>(filePrefix, fields).flatMap(([, parts]) => parts),
    options: optionsIn(fields),
  }),
  labelOf(field, value) {
    const variable = after(valuePrefix, field) ?? after(hiddenPrefix, field);
    if (variable === commandVariable) return "Command";
    return variable ?? after(filePrefix, field) ?? taskFieldLabel(field, value) ?? field;
  },
  storable(field, value) {
    const variable = after(valuePrefix, field);
    if (variable !== undefined) return storableValue(variable, value as string);
    if (after(filePrefix, field) === undefined) return storableTaskField(field, value);
    return (value as readonly Upload[]).some((part) => "content" in part) ? undefined : value;
  },
};
