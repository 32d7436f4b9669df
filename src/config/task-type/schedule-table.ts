// A schedule as a `[[schedule]]` table: the reverse of contract/task-type/schedules.ts.

import { stringify } from "smol-toml";

import { formatDuration, parseDuration } from "../../core/duration.ts";
import { shownLabels } from "../../core/schedule/imported.ts";
import type { DefinitionView, TemplateView } from "../../core/schedule/view.ts";
import type { NotifyView } from "../../core/spec/notify-rule.ts";
import { scheduleDefaults } from "../../core/spec/schedule-definition.ts";

export type Table = Readonly<Record<string, unknown>>;

/** The keys for each field, or null if there are none. A new field needs a row to compile. */
type Writers<View> = {
  readonly [Field in keyof Required<View>]: ((value: NonNullable<View[Field]>) => Table) | null;
};

const as = (key: string, usual?: unknown) => (value: unknown) =>
  value === usual ? {} : { [key]: value };
const asDuration = (key: string, usualMs?: number) => (seconds: number) =>
  seconds * 1_000 === usualMs ? {} : { [key]: durationOf(seconds) };
const unlessEmpty = (key: string) => (value: object) =>
  Object.keys(value).length === 0 ? {} : { [key]: value };
const fromFileName = () => ({});

const timingWriters: Writers<Omit<DefinitionView, "task">> = {
  title: as("title"),
  when: as("when"),
  timezone: as("timezone"),
  overlap: as("overlap", scheduleDefaults.overlap),
  catchUp: as("catch_up", scheduleDefaults.catchUp),
  catchUpWindow: asDuration("catch_up_window", scheduleDefaults.catchUpWindowMs),
  jitter: asDuration("jitter", scheduleDefaults.jitterMs),
  startAt: as("start_at"),
  endAt: as("end_at"),
  nodes: as("nodes"),
  keepRunsChosen: () => ({ keep_runs: scheduleDefaults.keepRuns }),
  keepRuns: as("keep_runs", scheduleDefaults.keepRuns),
  source: fromFileName,
};

const taskWriters: Writers<TemplateView> = {
  type: fromFileName,
  name: as("task_name"),
  tags: unlessEmpty("tags"),
  priority: as("priority"),
  timeout: asDuration("timeout"),
  killGrace: asDuration("kill_grace"),
  retries: as("retries"),
  onLost: as("on_lost"),
  cwd: as("cwd"),
  tty: as("tty"),
  ports: as("ports"),
  outputs: as("outputs"),
  checkpointPaths: as("checkpoint_paths"),
  data: as("data"),
  oomPolicy: as("oom_policy"),
  gpuMemory: as("gpu_memory"),
  gpuModel: as("gpu_model"),
  preemptible: as("preemptible"),
  pool: as("pool"),
  gang: as("gang"),
  driver: as("driver"),
  image: as("image"),
  environment: unlessEmpty("environment"),
  labels: (labels) => ({ labels: shownLabels(labels) }),
  resources: as("resources"),
  driverOptions: as("driver_options"),
  notify: (rule) => ({ notify: notifyTableOf(rule) }),
  uploads: null,
  stdin: null,
  interactive: null,
  here: null,
  // Only the editable form has these. A file is written from the stored form.
  cron: null,
  cronInput: null,
  cronUser: null,
  hasSealedEnvironment: null,
  secretNames: null,
};

interface Written {
  readonly table: Table;
  /** The fields that are set and have no key, including those of a later release. */
  readonly omitted: readonly string[];
}

export function scheduleTable({ task, ...timing }: DefinitionView): Written {
  const first = write(timingWriters, timing);
  const second = write(taskWriters, task);
  return {
    table: { ...first.table, ...second.table },
    omitted: [...first.omitted, ...second.omitted],
  };
}

function write<View extends object>(writers: Writers<View>, view: View): Written {
  const given = new Map<string, unknown>(Object.entries(view));
  const table = {};
  for (const [field, writer] of Object.entries(writers) as [
    string,
    ((value: unknown) => Table) | null,
  ][]) {
    if (writer === null) continue;
    const value = given.get(field) ?? null;
    if (value !== null) Object.assign(table, writer(value));
    given.delete(field);
  }
  const omitted = [...given].filter(([, value]) => (value ?? false) !== false);
  return { table, omitted: omitted.map(([field]) => field) };
}

export function notifyTableOf({ afterFailures, overdue, ...rule }: NotifyView): Table {
  return { ...rule, overdue: overdue && durationOf(overdue), after_failures: afterFailures };
}

/** Uses units if they lose nothing. */
function durationOf(seconds: number): string | number {
  const text = formatDuration(seconds * 1_000).replace(" ", "");
  return seconds > 0 && parseDuration(text) === seconds * 1_000 ? text : seconds;
}

/** A type's text. The command comes first, and keeps its lines and quotes if TOML allows that. */
export function typeText({ command, ...rest }: Table): string {
  return `${typeof command === "string" ? commandLine(command) : ""}${stringify(rest)}`;
}

function commandLine(command: string): string {
  const canBeLiteral = !/'''|'$|[^\P{Cc}\n\t]/u.test(command);
  if (!canBeLiteral || !/["\\\n]/.test(command)) return stringify({ command });
  return `command = '''${command.includes("\n") ? "\n" : ""}${command}'''\n`;
}
