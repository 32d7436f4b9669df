// One setting can have different names as a flag, as a REST field and in the tables of a type file.
// For an unknown key that is one of those names, the message gives the name that its table uses.

import type { UserFieldName } from "../../core/spec/user-fields.ts";
import { propertyOf, type SchemaNode } from "../schema/relax.ts";
import { scheduleTables } from "./schedules.ts";
import { type TaskTypeDocument, taskTypeSchema } from "./schema.ts";

type TypeKey = keyof TaskTypeDocument;
type ScheduleKey = keyof typeof scheduleTables.items.properties;

interface OptionKeys {
  /** Its key in a type, and in a step. */
  readonly type: TypeKey | `${TypeKey}.${string}` | null;
  readonly schedule: ScheduleKey | null;
  /** Its flags, and other likely names. */
  readonly also?: readonly string[];
  /** The advice in a table that has no key for it. */
  readonly instead?: string;
}

const onSubmit = (flag: string) => `remove it, and pass ${flag} when you submit a task.`;
const noClient = "only `blanket run` can wait for a client, so remove it, or use tty.";

/** @public A test follows each option through these keys. */
export const optionKeys = {
  name: { type: null, schedule: "task_name", instead: onSubmit("--name") },
  labels: { type: "labels", schedule: "labels", also: ["label"] },
  priority: { type: "priority", schedule: "priority" },
  notBefore: {
    type: null,
    schedule: null,
    also: ["at", "in", "start", "start_at"],
    instead: onSubmit("--at"),
  },
  expires: { type: null, schedule: null, also: ["end", "end_at"], instead: onSubmit("--expires") },
  timeoutMs: { type: "timeout", schedule: "timeout" },
  killGraceMs: { type: "kill_grace", schedule: "kill_grace", also: ["grace"] },
  checkpointPaths: {
    type: "checkpoint_paths",
    schedule: "checkpoint_paths",
    also: ["checkpoint", "checkpoints"],
  },
  data: { type: "data", schedule: "data", also: ["dataset", "datasets", "data_sets"] },
  onLost: { type: "on_lost", schedule: "on_lost" },
  retries: { type: "retry.attempts", schedule: "retries", also: ["retry", "attempts"] },
  cwd: {
    type: "cwd",
    schedule: "cwd",
    also: ["dir", "workdir", "working_dir", "working_directory"],
  },
  stdin: {
    type: null,
    schedule: null,
    instead: "list the file in files_to_include, and write `< FILE` in the command.",
  },
  tty: { type: "tty", schedule: "tty", also: ["no-tty"] },
  interactive: { type: null, schedule: null, instead: noClient },
  here: { type: null, schedule: null, instead: noClient },
  ports: { type: "ports", schedule: "ports", also: ["expose"] },
  notify: { type: "notify", schedule: "notify" },
  outputs: { type: "outputs", schedule: "outputs", also: ["output"] },
  resources: { type: "resources", schedule: "resources", also: ["resource"] },
  oomPolicy: { type: "oom_policy", schedule: "oom_policy" },
  gpuMemory: { type: "gpu_memory", schedule: "gpu_memory" },
  gpuModel: { type: "gpu_model", schedule: "gpu_model" },
  preemptible: { type: "preemptible", schedule: "preemptible", also: ["no-preemptible"] },
  pool: { type: "concurrency.pool", schedule: "pool", also: ["concurrency"] },
  driver: { type: "driver", schedule: "driver" },
  image: { type: "container.image", schedule: "image", also: ["container"] },
  driverOptions: { type: "driver_options", schedule: "driver_options", also: ["driver-option"] },
} as const satisfies Record<UserFieldName, OptionKeys>;

type TableOf<Path> = Path extends `${infer Table}.${string}` ? Table : Path;

/** The keys for options that a step must have. Messages are about the whole run. */
export type StepOptionKey = Exclude<
  TableOf<(typeof optionKeys)[UserFieldName]["type"]>,
  "notify" | null
>;

interface Setting {
  /** The first one that a table has is suggested. */
  readonly names: readonly string[];
  readonly instead?: string | undefined;
}

const settings: readonly Setting[] = [
  ...Object.entries<OptionKeys>(optionKeys).map(
    ([field, { type, schedule, also = [], instead }]) => ({
      names: [type, schedule, field, ...also].filter((name) => name !== null),
      instead,
    }),
  ),
  ...["cpus", "memory", "gpus", "pids"].map((name) => ({ names: [`resources.${name}`, name] })),
  { names: ["environment", "env", "env-file"] },
  { names: ["nodes", "gang"] },
  { names: ["nodes", "on-every-node", "everyNode"] },
  {
    names: ["files_to_include", "file", "files", "uploads", "gitignore", "no-gitignore"],
    instead: "list the files in the type's files_to_include.",
  },
  // The words of Airflow, Slurm and GitHub Actions.
  { names: ["needs", "after", "depends", "depends_on"] },
  { names: ["allow_failure", "continue_on_error"] },
  { names: ["command", "run", "cmd"] },
  { names: ["if", "trigger_rule"] },
  { names: ["only_if", "when"] },
  { names: ["when", "cron"] },
];

/** For keys whose value differs from that of their other names. */
const notes: ReadonlyMap<string, string> = new Map([
  ["retry.attempts", " It counts the first attempt too."],
  ["retries", " It does not count the first attempt."],
  ["timeout", ' It takes seconds, or a duration such as "90m".'],
  ["nodes", ' It takes a number, or "all".'],
]);

/** The key of `table` that `given` is another name for, in any case and with any separators. */
export function keyMeant(table: SchemaNode, given: string): string | undefined {
  const spelled = pathsOf(table).find((path) => isSameName(path, given));
  return spelled ?? settingNamed(given)?.names.find((path) => hasPath(table, path));
}

/** What to write instead of the unknown key `given` in a type, a step or a schedule. */
export function adviseOnKey(table: SchemaNode, given: string): string | undefined {
  const key = keyMeant(table, given);
  if (key === undefined) return settingNamed(given)?.instead;
  return `did you mean ${key}?${notes.get(key) ?? ""}`;
}

/** The same by the path of the table in the file, outside its steps. */
export function adviseInType(path: string, given: string): string | undefined {
  if (path === "") return adviseOnKey(taskTypeSchema, given);
  if (path === "schedule") return adviseOnKey(scheduleTables.items, given);
  // A line that is appended to a file becomes part of its last table.
  const isOfType = propertyOf(taskTypeSchema, given) !== undefined;
  return isOfType ? "if it is meant for the whole type, move it above the first table." : undefined;
}

function settingNamed(given: string): Setting | undefined {
  return settings.find(({ names }) => names.some((name) => isSameName(name, given)));
}

function isSameName(a: string, b: string): boolean {
  return lettersOf(a) === lettersOf(b);
}

function lettersOf(name: string): string {
  return name.toLowerCase().replaceAll(/[-_. ]/g, "");
}

function pathsOf({ properties = {} }: SchemaNode): readonly string[] {
  return Object.entries(properties).flatMap(([key, child]) => [
    key,
    ...pathsOf(child).map((path) => `${key}.${path}`),
  ]);
}

/** Only its first part is checked, because a table such as `resources` takes any key. */
function hasPath(table: SchemaNode, path: string): boolean {
  const [key = ""] = path.split(".");
  return propertyOf(table, key) !== undefined;
}
