import { formatDuration, parseDuration } from "../../../core/duration.ts";
import { editableVariables } from "../../../core/task-type/command-variables.ts";
import { groupEditable } from "../../../core/task/edit.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { shortDuration } from "../../../present/times.ts";
import {
  changedOptions,
  invalid,
  optionChanges,
  pairChanges,
  rowsOf,
  variableChanges,
  type VariableRow,
} from "../../task-form/changes.ts";
import { editOptions, type OptionName, options, type Texts } from "../../task-form/options.ts";
import { refusedIfRestricted } from "../../task-form/restricted.ts";
import { textsOf } from "../../task-form/texts.ts";

/** The edit form, as it is typed. */
export interface Draft {
  readonly variables: readonly VariableRow[];
  readonly options: Texts;
}

export function draftOf(task: TaskView): Draft {
  return {
    variables: rowsOf(editableVariables(task.defaultEnv)),
    options: textsOf(task, editOptions),
  };
}

export function isUnderWay({ group, state }: TaskView): boolean {
  return group === null && (state === "CLAIMED" || state === "RUNNING");
}

/** What the timeout in the form means for a running task. Undefined while it is no duration. */
export function describeEnd(
  task: TaskView,
  timeout: string | undefined,
  now: number,
  formatTime: (at: number) => string,
): string | undefined {
  const timeoutMs = parseDuration(timeout?.trim() ?? "");
  if (!isUnderWay(task) || task.startedAt === null || timeoutMs === undefined) return undefined;
  if (timeoutMs === 0) return "No timeout will stop it.";
  const endsAt = Date.parse(task.startedAt) + timeoutMs;
  const counted = `${formatDuration(timeoutMs)} from its start`;
  if (endsAt <= now) return `${counted} has passed. To stop the task, cancel it.`;
  return `${counted} ends at ${formatTime(endsAt)}, in ${shortDuration(endsAt - now)}.`;
}

export function editableOptions(task: TaskView, isRestricted: boolean): OptionName[] {
  const { group } = task;
  return editOptions
    .filter(
      (name) =>
        !isUnderWay(task) || ["name", "labels", "timeout", "checkpointPaths"].includes(name),
    )
    .filter((name) => group === null || groupEditable.includes(options[name].inside ?? name))
    .filter((name) => !isRestricted || !refusedIfRestricted.includes(name));
}

/**
 * The body of `PATCH /task/:id`. `current` is the revision that it will be applied to.
 * @throws FIELD_INVALID
 */
export function changesOf(before: Draft, after: Draft, current: TaskView): object {
  const cleared = editOptions.find(
    (name) => options[name].isAlwaysSet && !after.options[name]?.trim(),
  );
  if (cleared !== undefined) throw invalid(cleared, "Enter a value.");
  const patch = optionChanges(before.options, after.options);
  const changes: Record<string, unknown> = {
    ...variableChanges(before.variables, after.variables),
    ...patch,
    // An edit adds to the data sets, unless its list starts with an empty entry.
    ...(Array.isArray(patch["data"]) && { data: ["", ...patch["data"]] }),
  };
  if (!changes["notify"]) return changes;
  // An edit replaces the whole rule, so it must repeat the parts that stay.
  const rule = Object.entries({ ...current.notify, ...changes["notify"] });
  return { ...changes, notify: Object.fromEntries(rule.filter(([, value]) => value !== null)) };
}

/** Such as `Priority: 5`, for each field that differs. */
export function describeChanges(before: TaskView, after: TaskView): readonly string[] {
  const [from, to] = [draftOf(before).options, draftOf(after).options];
  return [
    ...changedOptions(from, to).map(
      (name) => `${options[name].label}: ${to[name]?.replaceAll("\n", ", ") ?? "none"}`,
    ),
    ...Object.entries(
      pairChanges(editableVariables(before.defaultEnv), editableVariables(after.defaultEnv)),
    ).map(([name, value]) => (value === null ? `${name} was removed` : `${name}=${value}`)),
  ];
}
