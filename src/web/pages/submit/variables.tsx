import { useLayoutEffect, useRef } from "preact/hooks";

import { Icon } from "../../ui/icon.tsx";
import type { Allowed } from "./allowed.ts";
import type { Draft, Extra } from "./draft.ts";
import { Field, Problem, verbatim } from "./field.tsx";
import { type FormType, isCommand, type Variable } from "./form-type.ts";
import type { Problems } from "./submission.ts";

export interface PartProps {
  readonly draft: Draft;
  readonly type: FormType;
  readonly allowed: Allowed;
  readonly problems: Problems;
  /** `field` is the one whose problem the change may have fixed. */
  readonly onChange: (change: Partial<Draft>, field: string) => void;
}

export function Variables(props: PartProps) {
  const { draft, type, allowed, onChange } = props;
  const added = useRef<Extra>(undefined);
  function add(): void {
    added.current = { name: "", value: "" };
    onChange({ extras: [...draft.extras, added.current] }, "$");
  }
  return (
    <>
      {type.variables.map((variable) => (
        <VariableField key={variable.name} {...props} variable={variable} />
      ))}
      {draft.extras.map((extra, index) => (
        <ExtraField
          key={index}
          {...props}
          extra={extra}
          index={index}
          isNew={extra === added.current}
        />
      ))}
      {allowed.hasExtras && (
        <button type="button" class="button submit-add" onClick={add}>
          <Icon name="plus" />
          Add a variable
        </button>
      )}
    </>
  );
}

interface ExtraProps extends PartProps {
  readonly extra: Extra;
  readonly index: number;
  readonly isNew: boolean;
}

function ExtraField({ extra, index, isNew, draft, problems, onChange }: ExtraProps) {
  const nameInput = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => void (isNew && nameInput.current?.focus()), []);
  const field = `$${extra.name.trim()}`;
  const problem = problems[field];
  const replace = (...next: readonly Extra[]) =>
    onChange({ extras: draft.extras.toSpliced(index, 1, ...next) }, field);
  return (
    <div class="field">
      <div class="submit-extra">
        <input
          ref={nameInput}
          {...verbatim}
          class="mono"
          aria-label="Variable name"
          placeholder="NAME"
          value={extra.name}
          aria-invalid={problem !== undefined && !draft.hidden.has(extra.name)}
          onInput={(event) => replace({ ...extra, name: event.currentTarget.value })}
        />
        <textarea
          {...verbatim}
          rows={1}
          class="mono"
          aria-label={`Value of ${extra.name || "the variable"}`}
          placeholder={draft.hidden.has(extra.name) ? "Hidden: enter it again" : "value"}
          value={extra.value}
          aria-invalid={problem !== undefined}
          onKeyDown={submitOnEnter}
          onInput={(event) => replace({ ...extra, value: event.currentTarget.value })}
        />
        <button
          type="button"
          class="button quiet icon"
          aria-label={`Remove ${extra.name || "the variable"}`}
          onClick={() => replace()}
        >
          <Icon name="close" />
        </button>
      </div>
      <Problem text={problem} />
    </div>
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
  const hidden =
    draft.hidden.has(name) &&
    `The original value is hidden. Enter it again${fallback === undefined ? "" : ", or leave this empty for the default"}.`;
  if (isCommand(type.name, name)) {
    return (
      <Field
        label="Command"
        problem={problem}
        hint={hidden || "Runs in bash, in a new directory that has the files below."}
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
  const note = [
    kind !== "string" && kind,
    isRequired ? "required" : fallback === undefined && "optional",
  ]
    .filter(Boolean)
    .join(", ");
  return (
    <Field label={name} note={note} hint={hidden || description} problem={problem} isCode>
      {(control) =>
        kind === "boolean" ? (
          <select {...control} {...input} aria-required={isRequired}>
            <option value="">{fallback === undefined ? "Not set" : `Default (${fallback})`}</option>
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
            placeholder={fallback}
            aria-required={isRequired}
            onKeyDown={submitOnEnter}
          />
        )
      }
    </Field>
  );
}
