// A schedule as the editor holds it, and the requests that save it.

import { sameData } from "../../../core/compare.ts";
import { formatDuration } from "../../../core/duration.ts";
import { isTable } from "../../../core/input/is-table.ts";
import type { DefinitionView } from "../../../core/schedule/view.ts";
import { isMasked, masked } from "../../../core/task-type/mask.ts";
import { fromInputTime, toInputTime } from "./times.ts";

export interface VariableRow {
  readonly name: string;
  readonly value: string;
}

export interface ScheduleForm extends Pick<
  DefinitionView,
  "when" | "timezone" | "overlap" | "catchUp"
> {
  readonly name: string;
  readonly runs: "command" | "type";
  readonly command: string;
  readonly type: string;
  readonly variables: readonly VariableRow[];
  readonly tags: string;
  readonly timeout: string;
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
    when: "0 9 * * mon-fri",
    timezone,
    runs: "command",
    command: "",
    type: "",
    variables: [],
    tags: "",
    timeout: "",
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
    when,
    timezone,
    runs: isCommand ? "command" : "type",
    command: isCommand ? command : "",
    type: isCommand ? "" : task.type,
    variables: Object.entries(isCommand ? others : task.environment).map(([key, value]) => ({
      name: key,
      value,
    })),
    tags: task.tags.join(", "),
    timeout: task.timeout === undefined ? "" : durationText(task.timeout),
    overlap,
    catchUp,
    catchUpWindow: durationText(schedule.catchUpWindow),
    jitter: schedule.jitter === 0 ? "" : durationText(schedule.jitter),
    startAt: startAt === null ? "" : toInputTime(startAt),
    endAt: endAt === null ? "" : toInputTime(endAt),
    nodes: String(schedule.nodes ?? ""),
    keepRuns: String(schedule.keepRuns),
  };
}

const textOrNull = (text: string): string | null => text.trim() || null;
/** Other text is sent as it is, so that the node reports it. */
const countOrText = (text: string) => (/^\s*\d+\s*$/.test(text) ? Number(text) : textOrNull(text));

function variablesOf({ runs, command, variables }: ScheduleForm): readonly VariableRow[] {
  const rows = variables
    .map(({ name, value }) => ({ name: name.trim(), value }))
    .filter(({ name, value }) => name !== "" || value !== "");
  return runs === "command" ? [...rows, { name: "DEFAULT_COMMAND", value: command }] : rows;
}

/** The body of `PUT`. Null stands for a field's default. */
export function bodyOf(form: ScheduleForm) {
  return {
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
    task: {
      type: form.runs === "command" ? "bash_task" : form.type,
      environment: Object.fromEntries(variablesOf(form).map(({ name, value }) => [name, value])),
      tags: form.tags.split(/[\s,]+/).filter(Boolean),
      timeout: textOrNull(form.timeout),
    },
  };
}

/**
 * The body of `PATCH`: only what the user changed. The node thus keeps the fields that the form
 * lacks, rounds or has only masked, and whatever someone else changed in the meantime.
 */
export function patchOf(before: ScheduleForm, after: ScheduleForm): object {
  return difference(bodyOf(before), bodyOf(after));
}

type Table = Readonly<Record<string, unknown>>;

function difference(before: Table, after: Table): Table {
  const changes = Object.keys({ ...before, ...after }).flatMap((key) => {
    const [from, to] = [before[key], Object.hasOwn(after, key) ? after[key] : null];
    if (sameData(from, to)) return [];
    return [[key, isTable(from) && isTable(to) ? difference(from, to) : to] as const];
  });
  return Object.fromEntries(changes);
}

/** A mistake that the node cannot see in the request. */
export function problemOf(before: ScheduleForm, after: ScheduleForm): string | undefined {
  const stored = bodyOf(before).task.environment;
  const seen = new Set<string>();
  for (const { name, value } of variablesOf(after)) {
    if (seen.has(name)) return `The variable ${name} is set twice. Remove one of them.`;
    seen.add(name);
    if (value === stored[name]) continue;
    const wasHidden = stored[name] === masked && value.includes(masked);
    if (!isMasked(value) && !wasHidden) continue;
    const subject = name === "DEFAULT_COMMAND" ? "The command" : name;
    return `${subject} contains ${masked} in place of a hidden value. Type the real value, or undo the change.`;
  }
  return undefined;
}
