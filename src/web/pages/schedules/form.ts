// A schedule as the editor holds it, and the requests that save it.

import { formatDuration } from "../../../core/duration.ts";
import type { CronFields } from "../../../core/schedule/cron-wrapper.ts";
import { choiceMark, isLimitChosen } from "../../../core/schedule/kept-runs.ts";
import type { DefinitionView } from "../../../core/schedule/view.ts";
import {
  invalid,
  optionChanges,
  rowsOf,
  variableChanges,
  type VariableRow,
} from "../../task-form/changes.ts";
import { withOrigins } from "../../task-form/draft-fields.ts";
import { type OptionName, options, scheduleOptions, type Texts } from "../../task-form/options.ts";
import { textsOf } from "../../task-form/texts.ts";
import { fromInputTime, toInputTime } from "../../ui/input-time.ts";

type Audience = "default" | "chosen" | "nobody";

export interface ScheduleForm extends Pick<
  DefinitionView,
  "when" | "timezone" | "overlap" | "catchUp"
> {
  readonly name: string;
  readonly title: string;
  readonly runs: "command" | "type";
  readonly command: string;
  /** Only an imported job has it. */
  readonly cron?: CronFields;
  readonly type: string;
  readonly variables: readonly VariableRow[];
  /** Only a copy has them, because it needs their values again. */
  readonly secrets: readonly VariableRow[];
  readonly options: Texts;
  /** Set if the channels in `options` do not tell the choice. */
  readonly audience?: Audience;
  readonly catchUpWindow: string;
  readonly jitter: string;
  readonly startAt: string;
  readonly endAt: string;
  readonly nodes: string;
  readonly keepRuns: string;
}

export interface FormProps {
  readonly form: ScheduleForm;
  readonly change: (fields: Partial<ScheduleForm>) => void;
}

export function emptyForm(timezone: string): ScheduleForm {
  return {
    name: "",
    title: "",
    when: "0 9 * * mon-fri",
    timezone,
    runs: "command",
    command: "",
    type: "",
    variables: [],
    secrets: [],
    options: {},
    overlap: "skip",
    catchUp: "latest",
    catchUpWindow: "",
    jitter: "",
    startAt: "",
    endAt: "",
    nodes: "",
    keepRuns: "",
  };
}

const durationText = (seconds: number): string => formatDuration(seconds * 1_000);

export function formOf(name: string, schedule: DefinitionView): ScheduleForm {
  const { when, timezone, overlap, catchUp, task, startAt, endAt } = schedule;
  const { DEFAULT_COMMAND: command, ...others } = task.environment;
  const isCommand = task.type === "bash_task" && command !== undefined;
  return {
    name,
    title: schedule.title ?? "",
    when,
    timezone,
    runs: isCommand ? "command" : "type",
    command: isCommand ? command : "",
    ...(task.cron && { cron: task }),
    type: isCommand ? "" : task.type,
    variables: withOrigins(rowsOf(isCommand ? others : task.environment)),
    secrets: [],
    options: textsOf(task, scheduleOptions),
    ...(task.notify?.to.length === 0 && { audience: "nobody" }),
    overlap,
    catchUp,
    catchUpWindow: durationText(schedule.catchUpWindow),
    jitter: schedule.jitter === 0 ? "" : durationText(schedule.jitter),
    startAt: startAt === null ? "" : toInputTime(startAt),
    endAt: endAt === null ? "" : toInputTime(endAt),
    nodes: String(schedule.nodes ?? ""),
    keepRuns: isLimitChosen(schedule) ? String(schedule.keepRuns) : "",
  };
}

const textOrNull = (text: string): string | null => text.trim() || null;
/** Other text is sent as it is, so that the node reports it. */
const countOrText = (text: string) => (/^\s*\d+\s*$/.test(text) ? Number(text) : textOrNull(text));

function variablesOf({ runs, command, variables }: ScheduleForm): readonly VariableRow[] {
  return runs === "command"
    ? [...variables, { name: "DEFAULT_COMMAND", value: command }]
    : variables;
}

export const typeOf = ({ runs, type }: ScheduleForm): string =>
  runs === "command" ? "bash_task" : type;

/** Null stands for a field's default. */
function settingsOf(form: ScheduleForm): Readonly<Record<string, unknown>> {
  return {
    title: textOrNull(form.title),
    when: form.when,
    timezone: textOrNull(form.timezone),
    overlap: form.overlap,
    catchUp: form.catchUp,
    catchUpWindow: textOrNull(form.catchUpWindow),
    jitter: textOrNull(form.jitter),
    startAt: textOrNull(fromInputTime(form.startAt)),
    endAt: textOrNull(fromInputTime(form.endAt)),
    nodes: countOrText(form.nodes),
    keepRuns: countOrText(form.keepRuns),
    ...choiceMark(countOrText(form.keepRuns)),
  };
}

export function audienceOf(form: ScheduleForm): Audience {
  return form.audience ?? (form.options.to ? "chosen" : "default");
}

function withoutRule(texts: Texts): Texts {
  return Object.fromEntries(
    Object.entries(texts).filter(([name]) => options[name as OptionName].inside !== "notify"),
  );
}

/** @throws FIELD_INVALID */
function taskOptionChanges(before: ScheduleForm, after: ScheduleForm): object {
  const { audience } = after;
  if (audience === undefined) return optionChanges(before.options, after.options);
  if (audience === "chosen") {
    if (!after.options.to) throw invalid("to", "Choose a channel, or alert nobody.");
    return optionChanges(before.options, after.options);
  }
  const changes = optionChanges(withoutRule(before.options), withoutRule(after.options));
  if (audience === audienceOf(before)) return changes;
  return { ...changes, notify: audience === "nobody" ? { to: [] } : null };
}

/** The node accepts it, and each run would succeed without doing anything. @throws FIELD_INVALID */
function assertCommand({ runs, command }: ScheduleForm): void {
  if (runs === "command" && command.trim() === "") throw invalid("command", "Enter a command.");
}

/** The body of `PUT`. @throws FIELD_INVALID */
export function bodyOf(form: ScheduleForm): object {
  assertCommand(form);
  const task = {
    ...variableChanges([], variablesOf(form)),
    ...taskOptionChanges(emptyForm(""), form),
  };
  const { cron, cronInput, cronUser } = (form.runs === "command" && form.cron) || {};
  const imported = cron && { cron, cronInput, cronUser };
  return { ...settingsOf(form), task: { type: typeOf(form), ...imported, ...task } };
}

/**
 * The body of `PATCH`: only what the user changed. The node thus keeps the fields that the form
 * lacks, rounds or has only masked, and whatever someone else changed in the meantime.
 * @throws FIELD_INVALID
 */
export function patchOf(before: ScheduleForm, after: ScheduleForm): object {
  assertCommand(after);
  const stored = settingsOf(before);
  const changed = Object.entries(settingsOf(after)).filter(([key, value]) => value !== stored[key]);
  const task = {
    ...(typeOf(after) !== typeOf(before) && { type: typeOf(after) }),
    ...variableChanges(variablesOf(before), variablesOf(after)),
    ...taskOptionChanges(before, after),
  };
  return { ...Object.fromEntries(changed), ...(Object.keys(task).length > 0 && { task }) };
}
