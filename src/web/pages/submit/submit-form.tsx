import { useLayoutEffect, useState } from "preact/hooks";

import type { TaskTypeView } from "../../../core/task-type/type-view.ts";
import { link } from "../../api/urls.ts";
import { isRestricted } from "../../app/caller.ts";
import { Field } from "../../task-form/field.tsx";
import { formType } from "../../task-form/form-type.ts";
import { OptionSections, useFocusOnProblem } from "../../task-form/option-sections.tsx";
import { optionNames } from "../../task-form/options.ts";
import { DraftNotice } from "../../ui/draft-notice.tsx";
import { useDraft } from "../../ui/draft.ts";
import { Icon } from "../../ui/icon.tsx";
import { allowedFor } from "./allowed.ts";
import { submitShape } from "./draft-shape.ts";
import type { Draft } from "./draft.ts";
import { Equivalent } from "./equivalent.tsx";
import { submissionOf } from "./submission.ts";
import { Uploads } from "./uploads.tsx";
import { type Refusal, useSubmit } from "./use-submit.ts";
import { type PartProps, Variables } from "./variables.tsx";

interface FormProps {
  readonly types: readonly TaskTypeView[];
  readonly typeName: string;
  readonly onType: (name: string) => void;
  readonly initial: Draft;
  /** Must not change while the form is shown. */
  readonly draftName: string;
}

export function SubmitForm({ types, typeName, onType, initial, draftName }: FormProps) {
  const kept = useDraft(draftName, { shape: submitShape, current: initial });
  const draft = kept.form;
  const [refusals, setRefusals] = useState(0);
  const { isBusy, refusal, submit, forget } = useSubmit(draftName, () => kept.release());
  const form = useFocusOnProblem<HTMLFormElement>(refusals);
  useLayoutEffect(
    () => form.current?.querySelector<HTMLElement>("textarea[aria-required=true]")?.focus(),
    [],
  );

  const view = types.find(({ name }) => name === typeName);
  const type = view ? formType(view) : { name: typeName, variables: [], tags: [], defaults: {} };
  const submission = submissionOf(draft, type);
  const part: PartProps = {
    draft,
    type,
    allowed: allowedFor(view, isRestricted()),
    problems: refusal?.problems ?? {},
    onChange(change, field) {
      kept.change(change);
      forget(field);
    },
  };
  async function onSubmit(event: Event): Promise<void> {
    event.preventDefault();
    // The expiry time may have passed since the form was drawn.
    if (!(await submit(submissionOf(draft, type), kept.lost.length > 0)))
      setRefusals((count) => count + 1);
  }
  function onKeyDown(event: KeyboardEvent): void {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) form.current?.requestSubmit();
  }

  return (
    <div class="submit-layout">
      <form
        ref={form}
        class="card flush task-form submit-form"
        onSubmit={(event) => void onSubmit(event)}
        onKeyDown={onKeyDown}
      >
        <div class="stack submit-main">
          <DraftNotice draft={kept} />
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
        <Options {...part} />
        <div class="stack submit-footer">
          {refusal && <OtherProblems refusal={refusal} part={part} />}
          <SubmitButton isBusy={isBusy} />
        </div>
      </form>
      <Equivalent submission={submission} />
    </div>
  );
}

function Options({ draft, type, allowed, problems, onChange }: PartProps) {
  return (
    <OptionSections
      // A refused option that is set stays visible, so that the user can clear it.
      names={optionNames.filter(
        (name) => !allowed.refusedOptions.includes(name) || draft.options[name],
      )}
      texts={draft.options}
      defaults={type.defaults}
      problems={problems}
      unfolded={draft.needsItems ? "range" : undefined}
      onChange={(options, name) => onChange({ options }, name)}
    />
  );
}

function SubmitButton({ isBusy }: { readonly isBusy: boolean }) {
  return (
    <div class="row end">
      <button class="button primary" aria-busy={isBusy}>
        <Icon name={isBusy ? "spinner" : "play"} />
        Submit
      </button>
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
  const rows = [...type.variables, ...draft.extras, ...draft.secrets];
  const variables = rows.map(({ name }) => `$${name.trim()}`);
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
