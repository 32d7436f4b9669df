import { useLayoutEffect, useRef, useState } from "preact/hooks";

import { formatDuration } from "../../core/duration.ts";
import { caller } from "../app/caller.ts";
import { Icon } from "../ui/icon.tsx";
import { Field, Problem, verbatim } from "./field.tsx";
import { type OptionName, options, type Problems, sections, type Texts } from "./options.ts";
import { noneText, withText } from "./texts.ts";

interface OptionsProps {
  /** The options that the form offers. */
  readonly names: readonly OptionName[];
  readonly texts: Texts;
  /** What applies if an option is empty. */
  readonly defaults: Texts;
  /** They replace the usual hints. */
  readonly hints?: Texts;
  readonly problems: Problems | undefined;
  readonly onChange: (texts: Texts, name: OptionName) => void;
  /** Its section is unfolded at first. */
  readonly unfolded?: OptionName | undefined;
  readonly isEdit?: boolean;
}

export function OptionSections(props: OptionsProps) {
  return sections.map(({ title, names }) => (
    <Section
      key={title}
      {...props}
      title={title}
      names={names.filter((name) => props.names.includes(name))}
    />
  ));
}

/** Returns the ref for a form. Each new `refusal` moves the focus to its first invalid field. */
export function useFocusOnProblem<Form extends HTMLElement>(refusal: unknown) {
  const form = useRef<Form>(null);
  useLayoutEffect(
    () => form.current?.querySelector<HTMLElement>("[data-problem], [aria-invalid=true]")?.focus(),
    [refusal],
  );
  return form;
}

/** Folded, it names the options that are set. A problem unfolds it. */
function Section(props: OptionsProps & { readonly title: string }) {
  const { title, names, texts, problems, unfolded } = props;
  const set = names.filter((name) => texts[name]);
  const [isOpen, setOpen] = useState(set.length > 0 || names.some((name) => name === unfolded));
  const hasProblem = names.some((name) => problems?.[name] !== undefined);
  if (names.length === 0) return null;
  const summary = (set.length > 0 ? set : names)
    .map((name) => options[name].label.replace(/^[A-Z](?![A-Z])/, (first) => first.toLowerCase()))
    .join(", ");
  return (
    <details
      class="task-form-section"
      open={isOpen || hasProblem}
      onToggle={(event) => setOpen(event.currentTarget.open)}
      // A browser reports an incomplete date only if it can focus the field at once.
      onInvalidCapture={(event) => (event.currentTarget.open = true)}
    >
      <summary>
        <Icon name="chevron" />
        {title}
        {set.length > 0 && <span class="tag">{set.length} set</span>}
        <span class="muted truncate">{summary}</span>
      </summary>
      <div class="task-form-options">
        {names.map((name) => (
          <OptionField key={name} name={name} {...props} />
        ))}
      </div>
    </details>
  );
}

function hintOf(name: OptionName): string | undefined {
  const limit = name === "timeout" ? caller.value?.timeoutMax : undefined;
  if (limit === undefined) return options[name].hint;
  return `At most ${formatDuration(limit * 1_000)}, unless it is preemptible.`;
}

export function OptionField(props: OptionsProps & { readonly name: OptionName }) {
  const { name, texts, defaults, problems, onChange, isEdit } = props;
  const { label, kind, choices, isAlwaysSet, placeholder = defaults[name] } = options[name];
  const value = texts[name] ?? "";
  const set = (text: string) => onChange(withText(texts, name, text), name);
  const input = {
    value,
    onInput: (event: { readonly currentTarget: { readonly value: string } }) =>
      set(event.currentTarget.value),
  };
  if (kind === "switch") {
    return (
      <div class="field task-form-switch">
        <label class="check">
          <input
            type="checkbox"
            checked={value !== "" && value !== noneText}
            onChange={(event) => set(event.currentTarget.checked ? "on" : "")}
          />
          {label}
        </label>
        <Problem text={problems?.[name]} />
      </div>
    );
  }
  return (
    <Field label={label} hint={props.hints?.[name] ?? hintOf(name)} problem={problems?.[name]}>
      {(control) => {
        if (choices) {
          return (
            <select {...control} {...input}>
              {!(isEdit && isAlwaysSet) && (
                <option value="">Default{placeholder && ` (${placeholder})`}</option>
              )}
              {choices.map((choice) => (
                <option key={choice}>{choice}</option>
              ))}
            </select>
          );
        }
        const text = { ...control, ...input, ...verbatim, placeholder };
        if (kind === "time") return <input {...text} type="datetime-local" step="any" />;
        return ["lines", "pairs", "matrix"].includes(kind) ? (
          <textarea {...text} rows={1} />
        ) : (
          <input {...text} />
        );
      }}
    </Field>
  );
}
