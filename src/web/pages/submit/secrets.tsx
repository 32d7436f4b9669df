import { Field } from "../../task-form/field.tsx";
import { secretField } from "./submission.ts";
import type { PartProps } from "./variables.tsx";

/** Asks for the secrets of the task that the form copies, because no node returns their values. */
export function Secrets({ draft: { secrets = {} }, problems, onChange }: PartProps) {
  return (
    <>
      {Object.entries(secrets).map(([name, value]) => (
        <Field
          key={name}
          label={name}
          note="secret"
          isCode
          hint="The original’s value cannot be copied. A retry keeps it."
          problem={problems[secretField(name)]}
        >
          {(control) => (
            <input
              {...control}
              type="password"
              autocomplete="off"
              value={value}
              onInput={(event) =>
                onChange(
                  { secrets: { ...secrets, [name]: event.currentTarget.value } },
                  secretField(name),
                )
              }
            />
          )}
        </Field>
      ))}
    </>
  );
}
