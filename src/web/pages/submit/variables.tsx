import type { TextareaHTMLAttributes } from "preact";

import { Field, verbatim } from "../../task-form/field.tsx";
import { type FormType, isCommand, type Variable } from "../../task-form/form-type.ts";
import type { Problems } from "../../task-form/options.ts";
import { VariableRows } from "../../task-form/variable-rows.tsx";
import type { Allowed } from "./allowed.ts";
import type { Draft } from "./draft.ts";

export interface PartProps {
  readonly draft: Draft;
  readonly type: FormType;
  readonly allowed: Allowed;
  readonly problems: Problems;
  /** `field` is the one whose problem the change may have fixed. */
  readonly onChange: (change: Partial<Draft>, field: string) => void;
}

export function Variables(props: PartProps) {
  const { draft, type, allowed, problems, onChange } = props;
  return (
    <>
      {type.variables.map((variable) => (
        <VariableField key={variable.name} {...props} variable={variable} />
      ))}
      <VariableRows
        rows={draft.extras}
        canAdd={allowed.hasExtras}
        hidden={draft.hidden}
        problems={problems}
        onKeyDown={submitOnEnter}
        onChange={(extras, name) => onChange({ extras }, `$${name}`)}
      />
      <VariableRows
        areSecrets
        rows={draft.secrets}
        canAdd={allowed.hasExtras || type.variables.length > 0}
        hidden={draft.hidden}
        problems={problems}
        onKeyDown={submitOnEnter}
        onChange={(secrets, name) => onChange({ secrets }, `$${name}`)}
      />
    </>
  );
}

/** Values are in text areas, because an input drops the line breaks of a pasted or copied value. */
function submitOnEnter(event: KeyboardEvent): void {
  if (event.key !== "Enter" || event.shiftKey || event.isComposing) return;
  event.preventDefault();
  (event.target as HTMLTextAreaElement).form?.requestSubmit();
}

function VariableField(props: PartProps & { readonly variable: Variable }) {
  const { variable, draft, type, problems, onChange } = props;
  const { name, kind, isRequired, fallback, description } = variable;
  const value = draft.values.get(name) ?? "";
  const input = {
    value,
    onInput: (event: { readonly currentTarget: { readonly value: string } }) =>
      onChange({ values: new Map(draft.values).set(name, event.currentTarget.value) }, `$${name}`),
  };
  const problem = problems[`$${name}`];
  const isHidden = draft.hidden.has(name);
  if (isCommand(type.name, name)) return <CommandField input={input} problem={problem} />;
  const note = [
    kind !== "string" && kind,
    isRequired ? "required" : fallback === undefined && "optional",
  ]
    .filter(Boolean)
    .join(", ");
  return (
    <div class="field">
      <Field
        label={name}
        note={note}
        hint={isHidden ? "The original value is hidden. Enter it again." : description}
        problem={problem}
        isCode
      >
        {(control) =>
          kind === "boolean" ? (
            <select {...control} {...input} aria-required={isRequired}>
              <option value="">
                {fallback === undefined ? "Not set" : `Default (${fallback})`}
              </option>
              <option>true</option>
              <option>false</option>
            </select>
          ) : (
            <textarea
              {...control}
              {...input}
              {...verbatim}
              rows={1}
              class="mono"
              placeholder={isHidden ? "Hidden: enter it again" : fallback}
              aria-required={isRequired}
              onKeyDown={submitOnEnter}
            />
          )
        }
      </Field>
      {isHidden && !isRequired && <DropHidden {...props} />}
    </div>
  );
}

interface CommandProps {
  readonly input: Pick<TextareaHTMLAttributes, "value" | "onInput">;
  readonly problem: string | undefined;
}

function CommandField({ input, problem }: CommandProps) {
  return (
    <Field
      label="Command"
      problem={problem}
      hint="Runs in bash, in a new directory that has the files below."
    >
      {(control) => (
        <textarea
          {...control}
          {...input}
          {...verbatim}
          class="mono submit-command"
          rows={4}
          placeholder="make test"
          aria-required
        />
      )}
    </Field>
  );
}

/** The original may have had the type's default or a value of its own. The mask does not tell. */
function DropHidden({ variable, draft, onChange }: PartProps & { readonly variable: Variable }) {
  const { name, fallback } = variable;
  const drop = () =>
    onChange(
      {
        hidden: new Set([...draft.hidden].filter((each) => each !== name)),
        values: new Map(draft.values).set(name, ""),
      },
      `$${name}`,
    );
  return (
    <div class="row">
      <button type="button" class="button" onClick={drop}>
        {fallback === undefined ? `Run without ${name}` : `Use the default of ${name}`}
      </button>
    </div>
  );
}
