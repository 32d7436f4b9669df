import { useLayoutEffect, useRef, useState } from "preact/hooks";

import type { TaskTypeView } from "../../../core/task-type/type-view.ts";
import { link } from "../../api/urls.ts";
import { Icon } from "../../ui/icon.tsx";
import type { Draft } from "./draft.ts";
import { Equivalent } from "./equivalent.tsx";
import { Field } from "./field.tsx";
import { formType } from "./form-type.ts";
import { OptionSection } from "./option-section.tsx";
import { optionNames, sections } from "./options.ts";
import { submissionOf } from "./submission.ts";
import { Uploads } from "./uploads.tsx";
import { type Refusal, useSubmit } from "./use-submit.ts";
import { type PartProps, Variables } from "./variables.tsx";

interface FormProps {
  readonly types: readonly TaskTypeView[];
  readonly typeName: string;
  readonly onType: (name: string) => void;
  readonly initial: Draft;
}

export function SubmitForm({ types, typeName, onType, initial }: FormProps) {
  const [draft, setDraft] = useState(initial);
  const [refusals, setRefusals] = useState(0);
  const { isBusy, refusal, submit, forget } = useSubmit();
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => {
    const first = refusals === 0 ? "textarea[aria-required=true]" : "[aria-invalid=true]";
    form.current?.querySelector<HTMLElement>(first)?.focus();
  }, [refusals]);

  const view = types.find(({ name }) => name === typeName);
  const type = view ? formType(view) : { name: typeName, variables: [], tags: [], defaults: {} };
  const submission = submissionOf(draft, type);
  const part: PartProps = {
    draft,
    type,
    problems: refusal?.problems ?? {},
    onChange(change, field) {
      setDraft((last) => ({ ...last, ...change }));
      forget(field);
    },
  };
  async function onSubmit(event: Event): Promise<void> {
    event.preventDefault();
    if (!(await submit(submission))) setRefusals((count) => count + 1);
  }
  function onKeyDown(event: KeyboardEvent): void {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) form.current?.requestSubmit();
  }

  return (
    <div class="submit-layout">
      <form
        ref={form}
        class="card flush submit-form"
        onSubmit={(event) => void onSubmit(event)}
        onKeyDown={onKeyDown}
      >
        <div class="stack submit-main">
          <TypeField
            types={types}
            name={typeName}
            problem={part.problems["type"]}
            onChange={(name) => {
              onType(name);
              forget("type");
            }}
          />
          <Variables {...part} />
          <Uploads {...part} />
        </div>
        {sections.map((section) => (
          <OptionSection key={section.title} {...section} {...part} />
        ))}
        <div class="stack submit-footer">
          {refusal && <OtherProblems refusal={refusal} part={part} />}
          <div class="row end">
            <button class="button primary" aria-busy={isBusy}>
              <Icon name={isBusy ? "spinner" : "play"} />
              Submit
            </button>
          </div>
        </div>
      </form>
      <Equivalent submission={submission} />
    </div>
  );
}

interface TypeFieldProps {
  readonly types: readonly TaskTypeView[];
  readonly name: string;
  readonly problem: string | undefined;
  readonly onChange: (name: string) => void;
}

function TypeField({ types, name, problem, onChange }: TypeFieldProps) {
  const view = types.find((each) => each.name === name);
  const fault = view
    ? view.valid
      ? undefined
      : `This type is invalid: ${view.problems[0]?.message}`
    : `No reachable node has the type ${name}.`;
  const hint = (
    <>
      {typeof view?.description === "string" && `${view.description} · `}
      <a href={link("types", name)} target="_blank">
        View the type
      </a>
    </>
  );
  return (
    <Field label="Type" hint={hint} problem={problem ?? fault}>
      {(control) => (
        <select {...control} value={name} onChange={(event) => onChange(event.currentTarget.value)}>
          {view === undefined && <option value={name}>{name}</option>}
          {types.map((each) => (
            <option key={each.name} value={each.name}>
              {each.name}
              {!each.valid && " (invalid)"}
            </option>
          ))}
        </select>
      )}
    </Field>
  );
}

/** Shows what no field of the form shows. */
function OtherProblems({
  refusal,
  part: { type, draft },
}: {
  readonly refusal: Refusal;
  readonly part: PartProps;
}) {
  const variables = [...type.variables, ...draft.extras].map(({ name }) => `$${name.trim()}`);
  const fields = new Set(["type", "files", ...optionNames, ...variables]);
  const problems = Object.entries(refusal.problems);
  const text =
    problems.length === 0
      ? refusal.message
      : problems.flatMap(([field, message]) => (fields.has(field) ? [] : message)).join(" ");
  if (!text) return null;
  return (
    <p class="notice" data-tone="danger" role="alert">
      {text} {refusal.id !== undefined && <a href={link("tasks", refusal.id)}>Open the task</a>}
    </p>
  );
}
