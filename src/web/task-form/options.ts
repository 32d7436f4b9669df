// The options of a task. The forms that submit, edit and schedule a task are built from this table.

import { defaultEvents } from "../../core/spec/notify-rule.ts";

/** An optional field of a submission, with its flag in the CLI. */
export interface Option {
  readonly label: string;
  readonly flag: string;
  /**
   * `list` is separated by commas, and `words` by spaces too. `lines` and `pairs` (`NAME=VALUE`)
   * have one item on each line.
   */
  readonly kind:
    | "text"
    | "duration"
    | "size"
    | "yesOrNo"
    | "integer"
    | "list"
    | "words"
    | "lines"
    | "pairs"
    | "matrix"
    | "time"
    | "switch";
  /** The object of the request that has the field, if it is not at the top. */
  readonly inside?: "array" | "notify" | "resources";
  /** The option's pairs are themselves fields of that object. */
  readonly isSpread?: true;
  /** The forms that lack the option, because the node refuses it there. */
  readonly notIn?: readonly ("edit" | "schedule")[];
  /** A task always has a value for it, so an edit cannot clear it. */
  readonly isAlwaysSet?: true;
  /** The value that clears the option in a patch, if that is not null. */
  readonly whenCleared?: unknown;
  /** The node masks the values that look secret. */
  readonly hasSecrets?: true;
  /** An integer option also takes this word. */
  readonly word?: string;
  readonly placeholder?: string;
  readonly hint?: string;
  readonly choices?: readonly string[];
}

const dependency = { kind: "list", notIn: ["edit", "schedule"] } as const;
const ofArray = { inside: "array", notIn: ["edit", "schedule"] } as const;

/** Keyed by the name of the field in the request. */
const table = {
  name: { label: "Name", flag: "name", kind: "text", placeholder: "nightly-build" },
  tags: {
    label: "Tags",
    flag: "tags",
    kind: "words",
    whenCleared: [],
    placeholder: "gpu, linux",
    hint: "Only a worker with all of them runs the task.",
  },
  priority: {
    label: "Priority",
    flag: "priority",
    kind: "integer",
    isAlwaysSet: true,
    hint: "Higher starts first.",
  },
  timeout: {
    label: "Timeout",
    flag: "timeout",
    kind: "duration",
    hint: "Such as 90s or 2h. 0 means none.",
  },
  retries: {
    label: "Retries",
    flag: "retries",
    kind: "integer",
    isAlwaysSet: true,
    hint: "Further attempts after a failure.",
  },
  notBefore: {
    label: "Start time",
    flag: "at",
    kind: "time",
    notIn: ["schedule"],
    hint: "In your time zone.",
  },
  expires: {
    label: "Expires",
    flag: "expires",
    kind: "time",
    notIn: ["schedule"],
    hint: "The task does not start after this time.",
  },
  labels: {
    label: "Labels",
    flag: "label",
    kind: "pairs",
    placeholder: "team=data",
    hint: "One on each line.",
  },
  cpus: { label: "CPUs", flag: "cpus", kind: "text", inside: "resources", hint: "Such as 1.5." },
  memory: {
    label: "Memory",
    flag: "memory",
    kind: "text",
    inside: "resources",
    hint: "Such as 2GB. The task fails if it uses more.",
  },
  gpus: {
    label: "GPUs",
    flag: "gpus",
    kind: "text",
    inside: "resources",
    hint: "Such as 2, or 0.25 to share one.",
  },
  gpuMemory: {
    label: "GPU memory",
    flag: "gpu-memory",
    kind: "size",
    hint: "The least that a card must have, such as 20GB.",
  },
  gpuModel: {
    label: "GPU models",
    flag: "gpu-model",
    kind: "list",
    hint: "Any one of them, such as h100, l40s.",
  },
  pids: {
    label: "Processes",
    flag: "pids",
    kind: "integer",
    inside: "resources",
    hint: "The most processes and threads at once.",
  },
  named: {
    label: "Named resources",
    flag: "resource",
    kind: "pairs",
    inside: "resources",
    isSpread: true,
    hint: "Such as license=1, one on each line.",
  },
  pool: {
    label: "Pool",
    flag: "pool",
    kind: "text",
    hint: "The task waits for one of that pool's permits.",
  },
  image: {
    label: "Image",
    flag: "image",
    kind: "text",
    hint: "Runs the command in a container, such as python:3.12.",
  },
  driver: {
    label: "Driver",
    flag: "driver",
    kind: "text",
    hint: "local, container, slurm, pbs, sge or a plug-in's name.",
  },
  driverOptions: {
    label: "Driver options",
    flag: "driver-option",
    kind: "pairs",
    hasSecrets: true,
    hint: "Such as partition=long, one on each line.",
  },
  after: {
    label: "After these succeed",
    flag: "after",
    ...dependency,
    hint: "Ids, names or keys, with commas between.",
  },
  afterAny: { label: "After these end", flag: "after-any", ...dependency },
  afterFailure: { label: "After one of these fails", flag: "after-failure", ...dependency },
  range: {
    label: "Range",
    flag: "array",
    kind: "text",
    ...ofArray,
    placeholder: "1-100",
    hint: "Each member gets its number as $BLANKET_ITEM.",
  },
  each: {
    label: "File of items",
    flag: "each",
    kind: "text",
    ...ofArray,
    placeholder: "items.csv",
    hint: "One of the files above, with an item on each line.",
  },
  matrix: {
    label: "Matrix",
    flag: "matrix",
    kind: "matrix",
    ...ofArray,
    placeholder: "RATE=0.1,0.01\nSEED=1,2,3",
    hint: "One member for each combination of the variables.",
  },
  maxParallel: {
    label: "Members at once",
    flag: "max-parallel",
    kind: "integer",
    ...ofArray,
    placeholder: "No limit",
  },
  maxFailures: {
    label: "Stop after failures",
    flag: "max-failures",
    kind: "integer",
    ...ofArray,
    placeholder: "No limit",
  },
  pack: {
    label: "Items in each member",
    flag: "pack",
    kind: "integer",
    ...ofArray,
    word: "auto",
    placeholder: "A number, or auto",
    hint: "Makes very short commands faster.",
  },
  batch: {
    label: "Items for each command",
    flag: "batch",
    kind: "integer",
    ...ofArray,
    hint: "The command gets that many at once, and {} is one word for each.",
  },
  everyNode: {
    label: "One member on each node",
    flag: "on-every-node",
    kind: "switch",
    ...ofArray,
  },
  gang: {
    label: "Gang of nodes",
    flag: "nodes",
    kind: "integer",
    notIn: ["edit"],
    hint: "One member on each of this many nodes. They start together, or not at all.",
  },
  cwd: {
    label: "Working directory",
    flag: "cwd",
    kind: "text",
    hint: "An absolute path on the node.",
  },
  stdin: {
    label: "Standard input",
    flag: "stdin",
    kind: "text",
    hint: "The name of one of the task's uploaded files.",
  },
  tty: { label: "Run on a terminal", flag: "tty", kind: "switch" },
  ports: {
    label: "Ports",
    flag: "expose",
    kind: "list",
    placeholder: "web, api=8888",
    hint: "The task finds a free port in PORT_WEB, or gets the one that you name. With web:shared, colleagues can reach it.",
  },
  onLost: {
    label: "If its node is lost",
    flag: "on-lost",
    kind: "text",
    isAlwaysSet: true,
    choices: ["hold", "rerun", "skip"],
  },
  preemptible: {
    label: "Preemptible",
    flag: "preemptible",
    kind: "yesOrNo",
    isAlwaysSet: true,
    choices: ["no", "yes"],
    hint: "It gives way to ordinary tasks, and starts again later.",
  },
  killGrace: {
    label: "Kill grace",
    flag: "kill-grace",
    kind: "duration",
    hint: "The time between SIGTERM and SIGKILL, such as 2m.",
  },
  checkpointPaths: {
    label: "Checkpoint paths",
    flag: "checkpoint",
    kind: "lines",
    placeholder: "ckpt/",
    hint: "Saved for the next attempt or a retry, one on each line.",
  },
  data: {
    label: "Data sets",
    flag: "data",
    kind: "lines",
    hint: "Such as cats, cats@3 or cats:images, one on each line.",
  },
  oomPolicy: {
    label: "OOM policy",
    flag: "oom-policy",
    kind: "text",
    choices: ["kill", "continue"],
    hint: "At the memory limit with continue, only the largest process is killed.",
  },
  outputs: {
    label: "Outputs",
    flag: "output",
    kind: "lines",
    placeholder: "*.png",
    hint: "Files for dependent tasks, one on each line.",
  },
  to: { label: "Notify channels", flag: "notify", kind: "list", inside: "notify", whenCleared: [] },
  on: {
    label: "Notify on",
    flag: "notify-on",
    kind: "list",
    inside: "notify",
    hint: `Default: ${defaultEvents.join(", ")}.`,
  },
  overdue: {
    label: "Overdue after",
    flag: "notify-overdue",
    kind: "duration",
    inside: "notify",
    placeholder: "Never",
    hint: "Alerts if the task waits or runs longer, such as 1h.",
  },
  afterFailures: {
    label: "Failures in a row",
    flag: "notify-after-failures",
    kind: "integer",
    inside: "notify",
    placeholder: "1",
  },
} as const satisfies Record<string, Option>;

export type OptionName = keyof typeof table;
export const options: Readonly<Record<OptionName, Option>> = table;
export const optionNames = Object.keys(table) as readonly OptionName[];

export const editOptions = optionNames.filter((name) => !options[name].notIn?.includes("edit"));
export const scheduleOptions = optionNames.filter(
  (name) => !options[name].notIn?.includes("schedule"),
);

/** The schedule form has the others in a card of their own. */
export const foldedScheduleOptions = scheduleOptions.filter(
  (name) => name !== "timeout" && options[name].inside !== "notify",
);

/** The options as they are typed. Times are local, as `datetime-local` has them. */
export type Texts = Readonly<Partial<Record<OptionName, string>>>;

/** Messages by field: an option's name, `$NAME` for a variable, `type` or `files`. */
export type Problems = Readonly<Record<string, string>>;

const resourceNames = [
  "cpus",
  "memory",
  "gpus",
  "gpuMemory",
  "gpuModel",
  "pids",
  "named",
  "pool",
] as const;
const driverNames = ["image", "driver", "driverOptions"] as const;

export const sections = [
  {
    title: "Options",
    names: [
      "name",
      "tags",
      "priority",
      "timeout",
      "retries",
      "onLost",
      "preemptible",
      "killGrace",
      "checkpointPaths",
      "data",
      "notBefore",
      "expires",
      "labels",
    ],
  },
  { title: "Resources", names: [...resourceNames, "oomPolicy", "gang"] },
  { title: "Driver", names: driverNames },
  { title: "Dependencies", names: ["after", "afterAny", "afterFailure"] },
  {
    title: "Array",
    names: ["range", "each", "matrix", "maxParallel", "maxFailures", "pack", "batch", "everyNode"],
  },
  {
    title: "Advanced",
    names: ["cwd", "stdin", "tty", "ports", "outputs", "to", "on", "overdue", "afterFailures"],
  },
] as const satisfies readonly { title: string; names: readonly OptionName[] }[];
