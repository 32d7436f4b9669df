// A new schedule that starts from an existing one.

import { patched } from "../../../core/input/merge-patch.ts";
import { limits } from "../../../core/limits.ts";
import { originLabel, shownLabels, sourceLabel } from "../../../core/schedule/imported.ts";
import type { ScheduleView } from "../../../core/schedule/view.ts";
import { emptyRows, invalid } from "../../task-form/changes.ts";
import { withOrigins } from "../../task-form/draft-fields.ts";
import { bodyOf, formOf, patchOf, type ScheduleForm } from "./form.ts";

/**
 * The copy gets a name that is not among `taken`. That of an imported job gets its own source,
 * because an import may claim a job with none.
 */
export function copyOf(original: ScheduleView, taken: readonly string[] = []): ScheduleView {
  const { name, title, task } = original;
  const nameOf = (number: number) => (number === 1 ? `${name}-copy` : `${name}-copy-${number}`);
  let number = 1;
  while (taken.includes(nameOf(number))) number += 1;
  const isImported = task.labels?.[originLabel] !== undefined;
  return {
    ...original,
    name: nameOf(number),
    ...(title !== undefined && { title: titleOfCopy(title, number) }),
    task: isImported
      ? { ...task, labels: { ...shownLabels(task.labels), [sourceLabel]: "(copy)" } }
      : task,
  };
}

function titleOfCopy(title: string, number: number): string {
  const suffix = number === 1 ? " (copy)" : ` (copy ${number})`;
  const kept = Array.from(title).slice(0, limits.scheduleTitleCharactersMax - suffix.length);
  return kept.join("") + suffix;
}

/** The form of a new schedule that starts from `copy`. It asks for the values of the secrets. */
export function formOfCopy(copy: ScheduleView): ScheduleForm {
  return { ...formOf(copy.name, copy), secrets: withOrigins(emptyRows(copy.task.secretNames)) };
}

/** What can be saved again of a deleted schedule. Its sealed variables went with it. */
export function remainsOf(deleted: ScheduleView): ScheduleView {
  const { hasSealedEnvironment: _sealed, ...task } = deleted.task;
  return { ...deleted, task };
}

/** @throws FIELD_INVALID */
function secretsOf({ secrets }: ScheduleForm): object {
  const empty = secrets.find(({ value }) => value === "");
  if (empty) throw invalid("secrets", `Enter the value of the secret ${empty.name}, or remove it.`);
  if (secrets.length === 0) return {};
  return { secrets: Object.fromEntries(secrets.map(({ name, value }) => [name.trim(), value])) };
}

/**
 * The body of `PUT`. It keeps what the form lacks or rounds, such as uploads.
 * @throws FIELD_INVALID, also if a value is still masked
 */
export function bodyOfCopy(copy: ScheduleView, form: ScheduleForm): object {
  const { paused, startAt, endAt, jitter, catchUpWindow } = copy;
  const { secretNames: _names, ...whole } = copy.task;
  const { cron: _cron, cronInput: _input, cronUser: _user, ...plain } = whole;
  const task = { ...(form.runs === "command" ? whole : plain), ...secretsOf(form) };
  const exact = { task, paused, startAt, endAt, jitter, catchUpWindow };
  return patched({ ...bodyOf(form), ...exact }, patchOf(formOf(copy.name, copy), form));
}
