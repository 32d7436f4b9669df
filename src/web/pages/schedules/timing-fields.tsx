import type { PreviewView } from "../../../core/schedule/upcoming.ts";
import type { ScheduleView } from "../../../core/schedule/view.ts";
import { always, hasTicks } from "../../../core/spec/schedule-definition.ts";
import { api, messageOf } from "../../api/request.ts";
import { type Check, useCheck } from "../../api/use-check.ts";
import { formMessage } from "../../task-form/messages.ts";
import { fromInputTime, toInputTime } from "../../ui/input-time.ts";
import { Card } from "../../ui/page.tsx";
import { RelativeTime } from "../../ui/time.tsx";
import { fieldLabels } from "./draft-shape.ts";
import { Field } from "./field.tsx";
import type { FormProps, ScheduleForm } from "./form.ts";
import { capitalized } from "./parts.tsx";
import { tickText } from "./times.ts";

const examples = {
  "Every 15 minutes": "*/15 * * * *",
  Hourly: "0 * * * *",
  Nightly: "30 2 * * *",
  Weekdays: "0 9 * * mon-fri",
  Monthly: "0 0 1 * *",
  "Always running": always,
};

const zones = ["UTC", ...Intl.supportedValuesOf("timeZone")];

export function TimingFields(
  props: FormProps & { readonly invalid: unknown; readonly isNew: boolean },
) {
  const { form, change, invalid, isNew } = props;
  const bind = (field: "name" | "title" | "when" | "timezone") => ({
    label: fieldLabels[field],
    value: form[field],
    isInvalid: invalid === field,
    onValue: (value: string) => change({ [field]: value }),
  });
  return (
    <Card title="Timing">
      <div class="stack">
        {isNew && <Field required placeholder="nightly-backup" {...bind("name")} />}
        <Field hint="Optional. You can change it at any time." {...bind("title")} />
        <div class="schedules-fields">
          <Field
            required
            isCode
            hint="Cron fields, @every 90s, @at TIME, @reboot or @always."
            {...bind("when")}
          />
          <Field list="schedules-zones" placeholder="UTC" {...bind("timezone")} />
        </div>
        <datalist id="schedules-zones">
          {zones.map((zone) => (
            <option key={zone} value={zone} />
          ))}
        </datalist>
        <div class="row schedules-chips" role="group" aria-label="Examples">
          {Object.entries(examples).map(([label, when]) => (
            <button
              key={when}
              type="button"
              class="button"
              aria-pressed={form.when === when}
              onClick={() => change({ when })}
            >
              {label}
            </button>
          ))}
        </div>
      </div>
    </Card>
  );
}

/** An input drops the seconds, but an unchanged time keeps them when it is saved. */
function exactTime(input: string, stored: string | null | undefined): string {
  return stored && toInputTime(stored) === input ? stored : fromInputTime(input);
}

export function usePreview(
  form: ScheduleForm,
  stored: ScheduleView | undefined,
): Check<PreviewView> {
  const params = {
    when: form.when,
    timezone: form.timezone.trim() || undefined,
    name: form.name.trim() || undefined,
    startAt: exactTime(form.startAt, stored?.startAt) || undefined,
    endAt: exactTime(form.endAt, stored?.endAt) || undefined,
  };
  return useCheck(form.when.trim() === "" ? undefined : JSON.stringify(params), (signal) =>
    api("GET /calendar/preview", params, undefined, { signal }),
  );
}

export function Preview({
  form,
  preview,
}: {
  readonly form: ScheduleForm;
  readonly preview: Check<PreviewView>;
}) {
  const { data, error } = preview;
  const zone = form.timezone.trim() || "UTC";
  return (
    <Card title="Next runs" actions={data && <small class="muted">Times in {zone}</small>}>
      <div role="status">
        {error && (
          <p class="notice" data-tone="danger">
            {messageOf(formMessage(error, fieldLabels))}
          </p>
        )}
        {data && <p class="schedules-words">{capitalized(data.description)}</p>}
        {data?.next.length === 0 && hasTicks({ when: form.when.trim().toLowerCase() }) && (
          <p class="notice" data-tone="warning">
            No tick lies ahead. Check the expression and the end time.
          </p>
        )}
        {form.when.trim() === "" && <p class="muted">Type an expression to see its times.</p>}
      </div>
      <ol class="schedules-next">
        {data?.next.map((at) => (
          <li key={at}>
            <span class="number">{tickText(at, zone)}</span>
            <span class="muted">
              <RelativeTime at={at} />
            </span>
          </li>
        ))}
      </ol>
    </Card>
  );
}
