import { useLocation } from "preact-iso";
import { useRef, useState } from "preact/hooks";

import type { ScheduleView } from "../../../core/schedule/view.ts";
import { messageOf } from "../../api/request.ts";
import { link } from "../../api/urls.ts";
import { fieldOf } from "../../api/use-check.ts";
import { useQuery } from "../../api/use-query.ts";
import { can, canChange } from "../../app/caller.ts";
import { formMessage } from "../../task-form/messages.ts";
import { useFocusOnProblem } from "../../task-form/option-sections.tsx";
import { type Problems, scheduleOptions } from "../../task-form/options.ts";
import { optionProblems } from "../../task-form/texts.ts";
import { byCaller } from "../../ui/by-caller.ts";
import { askToDiscard, DraftNotice } from "../../ui/draft-notice.tsx";
import { type Draft, hasDraft, useDraft } from "../../ui/draft.ts";
import { toast } from "../../ui/overlays.tsx";
import { Card, Page } from "../../ui/page.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { AlertFields } from "./alert-fields.tsx";
import { copyOf, formOfCopy, remainsOf } from "./copy.ts";
import { fieldLabels, scheduleShape, valueText } from "./draft-shape.ts";
import { Choice, Field } from "./field.tsx";
import { emptyForm, formOf, type FormProps, type ScheduleForm } from "./form.ts";
import { schedulesTrail, SourceNotice } from "./parts.tsx";
import { catchUpLabels, overlapLabels } from "./policies.ts";
import { create, isChanged, isUnknown, saveChanges } from "./save.ts";
import { TaskFields } from "./task-fields.tsx";
import { localZone } from "./times.ts";
import { Preview, TimingFields, usePreview } from "./timing-fields.tsx";

export function NewSchedule() {
  return (
    <Page title="New schedule" trail={schedulesTrail}>
      {can("submit") ? (
        <Editor draftName="schedule/" initial={emptyForm(localZone())} />
      ) : (
        <Forbidden />
      )}
    </Page>
  );
}

export function EditSchedule({ name }: { readonly name: string }) {
  const query = useQuery("GET /schedule/:name", { name });
  const { data: stored, error, refresh } = query;
  const draftName = `schedule/${name}`;
  // It outlasts a later error of another kind, and the discarding of the draft.
  const deleted = useRef(false);
  if (error === undefined) deleted.current = false;
  else if (isUnknown(error) && (stored || hasDraft(draftName))) deleted.current = true;

  function editor() {
    if (stored ? !canChange(stored) : !can("submit")) return <Forbidden />;
    if (stored && !deleted.current)
      return <Editor {...{ draftName, stored, refresh }} initial={formOf(name, stored)} />;
    const copy = stored && remainsOf(stored);
    const initial = copy ? formOfCopy(copy) : { ...emptyForm(localZone()), name, when: "" };
    return <Editor {...{ draftName, initial, copy }} />;
  }

  return (
    <Page
      title={`Edit ${name}`}
      trail={[...schedulesTrail, { label: name, href: link("schedules", name) }]}
    >
      {deleted.current ? (
        <DeletedNotice last={stored} />
      ) : (
        stored && <SourceNotice source={stored.source} />
      )}
      {stored || deleted.current ? editor() : <Loaded query={query}>{() => null}</Loaded>}
    </Page>
  );
}

/** `last` is the schedule as this page has last seen it. */
function DeletedNotice({ last }: { readonly last: ScheduleView | undefined }) {
  return (
    <p class="notice" data-tone="warning" role="alert">
      This schedule was deleted. You can save your input as a new schedule.
      {last === undefined &&
        " The form has only the fields that you changed, so fill in the others."}
      {last?.task.hasSealedEnvironment && " It will not have the submitter’s environment."}
    </p>
  );
}

export function DuplicateSchedule({ name }: { readonly name: string }) {
  const query = useQuery("GET /schedule/:name", { name });
  const others = useQuery("GET /schedule/", {}, { everyMs: Infinity });
  return (
    <Page title={`Duplicate ${query.data?.title ?? name}`} trail={schedulesTrail}>
      {/* The form stays even if the original is deleted meanwhile. */}
      <Loaded query={{ ...query, error: query.data ? undefined : query.error }}>
        {(original) => {
          if (original.private || !can("submit")) return <Forbidden />;
          if (others.data === undefined) return <Loaded query={others}>{() => null}</Loaded>;
          const taken = others.data.map((other) => other.name);
          const copy = copyOf(original, taken);
          return (
            <Editor draftName={`schedule-copy/${name}`} initial={formOfCopy(copy)} copy={copy} />
          );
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

interface Saving {
  readonly isBusy?: true;
  readonly refusedAt?: number;
  readonly error?: unknown;
  /** Set in place of `error` if an option of the task caused it. */
  readonly problems?: Problems;
}

/** An error's field `name` usually means the schedule's name. */
const faultyOptions = scheduleOptions.filter((name) => name !== "name");

function refusalOf(failure: unknown, form: ScheduleForm): Saving {
  // The draft's notice lists the conflicts, once the schedule has loaded again.
  if (isChanged(failure)) return {};
  if (isUnknown(failure))
    return { error: new Error("Nothing was saved, because the schedule was deleted.") };
  const problems = optionProblems(failure, form.options, faultyOptions);
  return problems ? { problems } : { error: failure };
}

interface EditorProps {
  readonly draftName: string;
  /** The form without the user's changes. */
  readonly initial: ScheduleForm;
  /** The schedule to change. Without it, the form creates one. */
  readonly stored?: ScheduleView;
  /** Loads `stored` again. */
  readonly refresh?: () => void;
  /** The schedule that a new one starts from. */
  readonly copy?: ScheduleView | undefined;
}

function Editor({ draftName, initial, stored, refresh, copy }: EditorProps) {
  const { route } = useLocation();
  const revision = stored?.revision;
  const draft = useDraft(draftName, { shape: scheduleShape, current: initial, revision });
  const { form, change } = draft;
  const [{ isBusy, refusedAt, error, problems }, setSaving] = useState<Saving>({});
  // The conflict behind a refusal appears only when the schedule has loaded again.
  const element = useFocusOnProblem<HTMLDivElement>(
    refusedAt && `${refusedAt} ${draft.conflicts.length > 0}`,
  );
  const preview = usePreview(form, stored);

  async function onSubmit(event: Event): Promise<void> {
    event.preventDefault();
    if (draft.lost.length > 0 || draft.conflicts.length > 0) {
      setSaving({ refusedAt: performance.now() });
      return;
    }
    setSaving({ isBusy: true });
    try {
      const saved = await (stored ? saveChanges(stored, draft.changes) : create(form, copy));
      const { name, result, warnings } = saved;
      toast(result === "unchanged" ? `Nothing changed in ${name}.` : `Saved ${name}.`);
      for (const warning of warnings) toast(messageOf(warning), "danger");
      draft.release();
      route(link("schedules", name));
    } catch (failure) {
      if (isChanged(failure) || isUnknown(failure)) refresh?.();
      setSaving({ refusedAt: performance.now(), ...refusalOf(failure, form) });
    }
  }

  const fields = { form, change, invalid: fieldOf(preview.error) ?? fieldOf(error) };
  return (
    <div ref={element} class="stack">
      <DraftNotice draft={draft} conflict={stored && <Conflicts draft={draft} stored={stored} />} />
      <form class="schedules-split schedules-editor" onSubmit={(event) => void onSubmit(event)}>
        <TimingFields {...fields} isNew={stored === undefined} />
        <Preview form={form} preview={preview} />
        <TaskFields {...fields} isCopy={stored === undefined} problems={problems} />
        <AlertFields {...fields} problems={problems} />
        <PolicyFields {...fields} />
        <div class="row schedules-save">
          {error !== undefined && (
            <p class="notice" data-tone="danger" role="alert">
              {messageOf(formMessage(error, fieldLabels))}
            </p>
          )}
          <button class="button primary" disabled={isBusy}>
            {stored ? "Save changes" : "Create schedule"}
          </button>
          <Leave draft={draft} to={stored ? link("schedules", stored.name) : link("schedules")} />
        </div>
      </form>
    </div>
  );
}

function Leave({ draft, to }: { readonly draft: Draft<ScheduleForm>; readonly to: string }) {
  const { route } = useLocation();
  if (draft.changed.length === 0) {
    return (
      <a class="button" href={to}>
        Cancel
      </a>
    );
  }
  async function discard(): Promise<void> {
    if (await askToDiscard(draft)) route(to);
  }
  return (
    <button type="button" class="button" onClick={() => void discard()}>
      Discard changes
    </button>
  );
}

function Conflicts(props: { readonly draft: Draft<ScheduleForm>; readonly stored: ScheduleView }) {
  const { draft, stored } = props;
  return (
    <>
      <p>
        The schedule was changed {byCaller(stored.updatedBy)} since you started this draft. Saving
        the draft would replace these values:
      </p>
      {draft.conflicts.map(({ label, value }, index) => (
        <p key={index} class="schedules-lines">
          <b>{label}</b>: <code>{valueText(value)}</code>
        </p>
      ))}
    </>
  );
}

function PolicyFields({ form, change, invalid }: FormProps & { readonly invalid: unknown }) {
  const bind = (
    field: "catchUpWindow" | "jitter" | "nodes" | "keepRuns" | "startAt" | "endAt",
  ) => ({
    label: fieldLabels[field],
    value: form[field],
    isInvalid: invalid === field,
    onValue: (value: string) => change({ [field]: value }),
  });
  const zone = `In ${localZone()}.`;
  return (
    <Card title="Policies">
      <div class="schedules-fields">
        <Choice
          label={fieldLabels.overlap}
          value={form.overlap}
          options={overlapLabels}
          onValue={(overlap) => change({ overlap })}
        />
        <Choice
          label={fieldLabels.catchUp}
          value={form.catchUp}
          options={catchUpLabels}
          onValue={(catchUp) => change({ catchUp })}
        />
        <Field
          placeholder="1h"
          hint="Older ticks do not run. 0 means no limit."
          {...bind("catchUpWindow")}
        />
        <Field placeholder="None" hint="A random delay, such as 30s." {...bind("jitter")} />
        <Field
          placeholder="Any one"
          hint='A number or "all": one run on each.'
          {...bind("nodes")}
        />
        <Field placeholder="100, plus failures" {...bind("keepRuns")} />
        <Field type="datetime-local" hint={zone} {...bind("startAt")} />
        <Field type="datetime-local" hint={zone} {...bind("endAt")} />
      </div>
    </Card>
  );
}
