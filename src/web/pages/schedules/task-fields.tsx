import { isSubmittedType } from "../../../core/spec/submitted-file.ts";
import { useQuery } from "../../api/use-query.ts";
import { formType } from "../../task-form/form-type.ts";
import { OptionSections } from "../../task-form/option-sections.tsx";
import { foldedScheduleOptions, type Problems } from "../../task-form/options.ts";
import { VariableRows } from "../../task-form/variable-rows.tsx";
import { Card } from "../../ui/page.tsx";
import { textOf } from "../types/document.ts";
import { Choice } from "./field.tsx";
import { type FormProps, typeOf } from "./form.ts";

const kinds = [
  ["command", "Command"],
  ["type", "Task type"],
] as const;

interface TaskProps extends FormProps {
  /** The field that was refused. */
  readonly invalid: unknown;
  readonly isCopy: boolean;
  readonly problems: Problems | undefined;
}

export function TaskFields({ form, change, problems, isCopy, invalid }: TaskProps) {
  const types = useQuery("GET /task_type/", {}, { everyMs: 30_000 }).data ?? [];
  const forms = types.map(formType);
  const chosen = forms.find(({ name }) => name === typeOf(form));
  const names = [
    form.type,
    ...types.filter(({ valid }) => valid).map(({ name }) => name),
  ].toSorted();

  const isFile = isSubmittedType(form.type);

  function choose(type: string): void {
    const kept = form.variables.filter(({ value }) => value !== "");
    const required = (forms.find(({ name }) => name === type)?.variables ?? [])
      .filter(({ name, isRequired }) => isRequired && !kept.some((row) => row.name === name))
      .map(({ name }) => ({ name, value: "" }));
    change({ type, variables: [...kept, ...required] });
  }

  return (
    <Card title="Task" actions={!isFile && <KindSwitch form={form} change={change} />}>
      <div class="stack task-form">
        {form.runs === "command" ? (
          <CommandField form={form} change={change} isInvalid={invalid === "command"} />
        ) : isFile ? (
          <FileNote form={form} />
        ) : (
          <Choice
            label="Type"
            value={form.type}
            options={Object.fromEntries(names.map((name) => [name, name || "Choose a type"]))}
            hint={textOf(types.find(({ name }) => name === form.type)?.description)}
            onValue={choose}
          />
        )}
        {form.runs === "command" && form.cron && <small>{cronText(form)}</small>}
        <VariableRows
          rows={form.variables}
          isCopy={isCopy}
          declared={(form.runs === "type" && chosen?.variables) || []}
          onChange={(variables) => change({ variables })}
        />
        <VariableRows
          areSecrets
          rows={form.secrets}
          canAdd={false}
          onChange={(secrets) => change({ secrets })}
        />
        <div>
          <OptionSections
            names={foldedScheduleOptions}
            texts={form.options}
            defaults={chosen?.defaults ?? {}}
            problems={problems}
            onChange={(options) => change({ options })}
          />
        </div>
      </div>
    </Card>
  );
}

function CommandField({ form, change, isInvalid }: FormProps & { readonly isInvalid: boolean }) {
  return (
    <label class="field">
      Command
      <textarea
        class="mono schedules-command"
        required
        aria-invalid={isInvalid}
        spellcheck={false}
        autocapitalize="off"
        placeholder="restic backup /srv"
        value={form.command}
        onInput={(event) => change({ command: event.currentTarget.value })}
      />
    </label>
  );
}

function cronText({ cron, options, command }: FormProps["form"]): string {
  const program = command.startsWith("#!") ? "the program in its first line" : "SHELL";
  const user = cron?.cronUser === undefined ? "" : `, and only as ${cron.cronUser}`;
  const input = cron?.cronInput === undefined ? "" : ` Its input is “${cron.cronInput}”.`;
  return `Runs with ${program} in ${options.cwd || "the home directory"}${user}.${input}`;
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

function FileNote({ form }: Pick<FormProps, "form">) {
  return (
    <p>
      Runs the file <code>{form.type}</code>. To replace it, use{" "}
      <code>
        blanket schedule edit {form.name} {form.type}
      </code>
      .
    </p>
  );
}
