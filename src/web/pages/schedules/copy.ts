// A new schedule that starts from an existing one.

import { patched } from "../../../core/input/merge-patch.ts";
import { limits } from "../../../core/limits.ts";
import { originLabel, shownLabels, sourceLabel } from "../../../core/schedule/imported.ts";
import type { ScheduleView } from "../../../core/schedule/view.ts";
import { bodyOf, formOf, patchOf, type ScheduleForm } from "./form.ts";

/** The copy of an imported job gets its own source, because an import may claim a job with none. */
export function copyOf(original: ScheduleView): ScheduleView {
  const { name, title, task } = original;
  const isImported = task.labels?.[originLabel] !== undefined;
  return {
    ...original,
    name: `${name}-copy`,
    ...(title !== undefined && { title: titleOfCopy(title) }),
    task: isImported
      ? { ...task, labels: { ...shownLabels(task.labels), [sourceLabel]: "(copy)" } }
      : task,
  };
}

function titleOfCopy(title: string): string {
  const suffix = " (copy)";
  const kept = Array.from(title).slice(0, limits.scheduleTitleCharactersMax - suffix.length);
  return kept.join("") + suffix;
}

/**
 * The body of `PUT`. It keeps what the form lacks or rounds, such as uploads.
 * @throws FIELD_INVALID, also if a value is still masked
 */
export function bodyOfCopy(copy: ScheduleView, form: ScheduleForm): object {
  const { paused, startAt, endAt, jitter, catchUpWindow } = copy;
  const { cron: _cron, cronInput: _input, cronUser: _user, ...plain } = copy.task;
  const task = form.runs === "command" ? copy.task : plain;
  const exact = { task, paused, startAt, endAt, jitter, catchUpWindow };
  return patched({ ...bodyOf(form), ...exact }, patchOf(formOf(copy.name, copy), form));
}
