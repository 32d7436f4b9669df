import { useLayoutEffect, useRef } from "preact/hooks";

import { isMasked } from "../../../core/task-type/mask.ts";
import type { TaskTypeView } from "../../../core/task-type/type-view.ts";
import { useQuery } from "../../api/use-query.ts";
import { Icon } from "../../ui/icon.tsx";
import { Card } from "../../ui/page.tsx";
import { type DeclaredVariable, textOf, variablesOf } from "../types/document.ts";
import { Choice, Field } from "./field.tsx";
import { type FormProps, type VariableRow } from "./form.ts";

const kinds = [
  ["command", "Command"],
  ["type", "Task type"],
] as const;

export function TaskFields({ form, change }: FormProps) {
  const types = useQuery<readonly TaskTypeView[]>("/task_type/", { everyMs: 30_000 }).data ?? [];
  const typeNamed = (name: string) => types.find((type) => type.name === name);
  const chosen = form.runs === "type" ? typeNamed(form.type) : undefined;
  const names = [
    form.type,
    ...types.filter(({ valid }) => valid).map(({ name }) => name),
  ].toSorted();

  function choose(type: string): void {
    const kept = form.variables.filter(({ value }) => value !== "");
    const required = variablesOf(typeNamed(type) ?? {})
      .filter(
        ({ name, presence }) => presence === "required" && !kept.some((row) => row.name === name),
      )
      .map(({ name }) => ({ name, value: "" }));
    change({ type, variables: [...kept, ...required] });
  }

  return (
    <Card title="Task" actions={<KindSwitch form={form} change={change} />}>
      <div class="stack">
        {form.runs === "command" ? (
          <label class="field">
            Command
            <textarea
              class="mono schedules-command"
              required
              spellcheck={false}
              autocapitalize="off"
              placeholder="restic backup /srv"
              value={form.command}
              onInput={(event) => change({ command: event.currentTarget.value })}
            />
          </label>
        ) : (
          <Choice
            label="Type"
            value={form.type}
            options={Object.fromEntries(names.map((name) => [name, name || "Choose a type"]))}
            hint={textOf(chosen?.description)}
            onValue={choose}
          />
        )}
        <Variables form={form} change={change} declared={variablesOf(chosen ?? {})} />
        <div class="schedules-fields">
          <Field
            label="Tags"
            placeholder="None"
            hint="Such as gpu or node:NAME."
            value={form.tags}
            onValue={(tags) => change({ tags })}
          />
          <Field
            label="Timeout"
            placeholder="The type's timeout"
            hint="Such as 10m. 0 means none."
            value={form.timeout}
            onValue={(timeout) => change({ timeout })}
          />
        </div>
      </div>
    </Card>
  );
}

function KindSwitch({ form, change }: FormProps) {
  return (
    <div class="segments" role="group" aria-label="Kind of task">
      {kinds.map(([runs, label]) => (
        <button
          key={runs}
          type="button"
          aria-pressed={form.runs === runs}
          onClick={() => change({ runs })}
        >
          {label}
        </button>
      ))}
    </div>
  );
}

function Variables({
  form,
  change,
  declared,
}: FormProps & { readonly declared: readonly DeclaredVariable[] }) {
  const rows = form.variables;
  const unset = declared.filter(({ name }) => !rows.some((row) => row.name === name));
  const added = useRef<VariableRow>(undefined);
  function add(name: string): void {
    added.current = { name, value: "" };
    change({ variables: [...rows, added.current] });
  }
  return (
    <div class="field" role="group" aria-label="Variables">
      Variables
      {rows.map((row, index) => (
        <Variable
          key={index}
          row={row}
          isNew={row === added.current}
          declared={declared.find(({ name }) => name === row.name)}
          onRow={(...next) => change({ variables: rows.toSpliced(index, 1, ...next) })}
        />
      ))}
      <div class="row schedules-chips">
        {unset.map(({ name, description }) => (
          <button
            key={name}
            type="button"
            class="button"
            title={description}
            onClick={() => add(name)}
          >
            <Icon name="plus" />
            <code>{name}</code>
          </button>
        ))}
        <button type="button" class="button" onClick={() => add("")}>
          <Icon name="plus" />
          Add a variable
        </button>
      </div>
    </div>
  );
}

interface VariableProps {
  readonly row: VariableRow;
  readonly isNew: boolean;
  readonly declared: DeclaredVariable | undefined;
  /** Called without a row to remove it. */
  readonly onRow: (...row: readonly VariableRow[]) => void;
}

function Variable({ row, isNew, declared, onRow }: VariableProps) {
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (isNew) box.current?.querySelector<HTMLElement>(row.name ? "textarea" : "input")?.focus();
  }, []);
  const name = row.name || "the variable";
  const hint = isMasked(row.value)
    ? "Hidden. The stored value stays unless you replace it."
    : declared?.description;
  return (
    <div ref={box} class="schedules-variable">
      <input
        class="mono"
        aria-label="Variable name"
        placeholder="NAME"
        spellcheck={false}
        value={row.name}
        onInput={(event) => onRow({ ...row, name: event.currentTarget.value })}
      />
      <textarea
        class="mono"
        rows={1}
        aria-label={`Value of ${name}`}
        placeholder="value"
        spellcheck={false}
        autocapitalize="off"
        required={declared?.presence === "required"}
        value={row.value}
        onInput={(event) => onRow({ ...row, value: event.currentTarget.value })}
      />
      <button
        type="button"
        class="button quiet icon"
        aria-label={`Remove ${name}`}
        onClick={() => onRow()}
      >
        <Icon name="close" />
      </button>
      {hint && <small>{hint}</small>}
    </div>
  );
}
