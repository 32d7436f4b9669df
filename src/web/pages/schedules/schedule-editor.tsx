import { useLocation } from "preact-iso";
import { useState } from "preact/hooks";

import type { Answer, Body } from "../../../client/api/endpoint.ts";
import { personOf } from "../../../core/access/person.ts";
import { BlanketError } from "../../../core/errors.ts";
import type { ScheduleView } from "../../../core/schedule/view.ts";
import { api, messageOf } from "../../api/request.ts";
import { link } from "../../api/urls.ts";
import { fieldOf } from "../../api/use-check.ts";
import { useQuery } from "../../api/use-query.ts";
import { can, canChange } from "../../app/caller.ts";
import { useFocusOnProblem } from "../../task-form/option-sections.tsx";
import { type Problems, scheduleOptions } from "../../task-form/options.ts";
import { optionProblems } from "../../task-form/texts.ts";
import { useDraft } from "../../ui/draft.ts";
import { toast } from "../../ui/overlays.tsx";
import { Card, Page } from "../../ui/page.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { AlertFields } from "./alert-fields.tsx";
import { bodyOfCopy, copyOf } from "./copy.ts";
import { Choice, Field } from "./field.tsx";
import { bodyOf, emptyForm, formOf, type FormProps, patchOf, type ScheduleForm } from "./form.ts";
import { schedulesTrail, SourceNotice } from "./parts.tsx";
import { catchUpLabels, overlapLabels } from "./policies.ts";
import { TaskFields } from "./task-fields.tsx";
import { localZone } from "./times.ts";
import { Preview, TimingFields, usePreview } from "./timing-fields.tsx";

export function NewSchedule() {
  return (
    <Page title="New schedule" trail={schedulesTrail}>
      {can("submit") ? <Editor initial={emptyForm(localZone())} /> : <Forbidden />}
    </Page>
  );
}

export function EditSchedule({ name }: { readonly name: string }) {
  const query = useQuery("GET /schedule/:name", { name });
  return (
    <Page
      title={`Edit ${name}`}
      trail={[...schedulesTrail, { label: name, href: link("schedules", name) }]}
    >
      <Loaded query={query}>
        {(stored) => (
          <>
            <SourceNotice source={stored.source} />
            {canChange(stored) ? (
              <Editor initial={formOf(name, stored)} stored={stored} />
            ) : (
              <Forbidden />
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

export function DuplicateSchedule({ name }: { readonly name: string }) {
  const query = useQuery("GET /schedule/:name", { name });
  return (
    <Page title={`Duplicate ${query.data?.title ?? name}`} trail={schedulesTrail}>
      <Loaded query={query}>
        {(original) => {
          if (original.private || !can("submit")) return <Forbidden />;
          const copy = copyOf(original);
          return <Editor initial={formOf(copy.name, copy)} copy={copy} />;
        }}
      </Loaded>
    </Page>
  );
}

function Forbidden() {
  if (can("submit"))
    return <Empty icon="alert" title="Your token can change only your own schedules" />;
  return (
    <Empty icon="alert" title="Your token cannot change schedules">
      <p>That needs the submit scope.</p>
    </Empty>
  );
}

interface Edit {
  /** The form as it was before the first keystroke. */
  readonly base: ScheduleForm;
  readonly form: ScheduleForm;
}

async function save(
  { base, form }: Edit,
  isNew: boolean,
  copy?: ScheduleView,
): Promise<Answer<"PUT /schedule/:name">> {
  const name = form.name.trim();
  // A URL cannot carry these names to the node, which checks all others.
  if (/^\.{0,2}$/.test(name)) throw new Error("Start the name with a letter or digit.");
  if (!isNew) return api("PATCH /schedule/:name", { name }, patchOf(base, form));
  // An admin's copy of a person's command must not run with the admin's rights.
  const copied = copy && { ...bodyOfCopy(copy, form), ...(can("admin") && personOf(copy)) };
  // The body has whatever the user typed, and the node reports what is wrong with it.
  const body = (copied ?? bodyOf(form)) as Body<"PUT /schedule/:name">;
  try {
    return await api("PUT /schedule/:name", { name, replace: false }, body);
  } catch (error) {
    if (!(error instanceof BlanketError && error.code === "SCHEDULE_EXISTS")) throw error;
    const message = `The schedule ${form.name} already exists. Choose another name, or edit that one.`;
    throw new BlanketError(error.code, message, { field: "name" }, error);
  }
}

interface Saving {
  readonly isBusy?: true;
  readonly error?: unknown;
  /** Set in place of `error` if an option of the task caused it. */
  readonly problems?: Problems;
}

/** An error's field `name` usually means the schedule's name. */
const faultyOptions = scheduleOptions.filter((name) => name !== "name");

function Editor({
  initial,
  stored,
  copy,
}: {
  readonly initial: ScheduleForm;
  readonly stored?: ScheduleView;
  readonly copy?: ScheduleView;
}) {
  const { route } = useLocation();
  const draft = useDraft<Edit>(`${copy ? "schedule-copy" : "schedule"}/${initial.name}`);
  const [{ isBusy, error, problems }, setSaving] = useState<Saving>({});
  const element = useFocusOnProblem<HTMLFormElement>(problems ?? error);
  const { base, form } = draft.value ?? { base: initial, form: initial };
  const change: FormProps["change"] = (fields) => draft.set({ base, form: { ...form, ...fields } });
  const preview = usePreview(form, stored);

  async function onSubmit(event: Event): Promise<void> {
    event.preventDefault();
    setSaving({ isBusy: true });
    try {
      const { name, result, warnings } = await save({ base, form }, stored === undefined, copy);
      toast(result === "unchanged" ? `Nothing changed in ${name}.` : `Saved ${name}.`);
      for (const warning of warnings) toast(messageOf(warning), "danger");
      draft.set(undefined);
      route(link("schedules", name));
    } catch (failure) {
      const found = optionProblems(failure, form.options, faultyOptions);
      setSaving(found ? { problems: found } : { error: failure });
    }
  }

  const fields = { form, change, invalid: fieldOf(preview.error) ?? fieldOf(error) };
  return (
    <form
      ref={element}
      class="schedules-split schedules-editor"
      onSubmit={(event) => void onSubmit(event)}
    >
      <TimingFields {...fields} isNew={stored === undefined} />
      <Preview form={form} preview={preview} />
      <TaskFields {...fields} isCopy={copy !== undefined} problems={problems} />
      <AlertFields {...fields} problems={problems} />
      <PolicyFields {...fields} />
      <div class="row schedules-save">
        {error !== undefined && (
          <p class="notice" data-tone="danger" role="alert">
            {messageOf(error)}
          </p>
        )}

        <button class="button primary" disabled={isBusy}>
          {stored ? "Save changes" : "Create schedule"}
        </button>
        <a
          class="button"
          href={stored ? link("schedules", stored.name) : link("schedules")}
          onClick={() => draft.set(undefined)}
        >
          {draft.value ? "Discard changes" : "Cancel"}
        </a>
      </div>
    </form>
  );
}

function PolicyFields({ form, change, invalid }: FormProps & { readonly invalid: unknown }) {
  const bind = (
    field: "catchUpWindow" | "jitter" | "nodes" | "keepRuns" | "startAt" | "endAt",
  ) => ({
    value: form[field],
    isInvalid: invalid === field,
    onValue: (value: string) => change({ [field]: value }),
  });
  const zone = `In ${localZone()}.`;
  return (
    <Card title="Policies">
      <div class="schedules-fields">
        <Choice
          label="If the previous run has not ended"
          value={form.overlap}
          options={overlapLabels}
          onValue={(overlap) => change({ overlap })}
        />
        <Choice
          label="If ticks were missed"
          value={form.catchUp}
          options={catchUpLabels}
          onValue={(catchUp) => change({ catchUp })}
        />
        <Field
          label="Catch-up window"
          placeholder="1h"
          hint="Older ticks do not run. 0 means no limit."
          {...bind("catchUpWindow")}
        />
        <Field
          label="Jitter"
          placeholder="None"
          hint="A random delay, such as 30s."
          {...bind("jitter")}
        />
        <Field
          label="Nodes"
          placeholder="Any one"
          hint='A number or "all": one run on each.'
          {...bind("nodes")}
        />
        <Field label="Runs to keep" placeholder="100, plus failures" {...bind("keepRuns")} />
        <Field label="Start" type="datetime-local" hint={zone} {...bind("startAt")} />
        <Field label="End" type="datetime-local" hint={zone} {...bind("endAt")} />
      </div>
    </Card>
  );
}
