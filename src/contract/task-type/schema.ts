import Type, { type Static } from "typebox";

import { limits } from "../../core/limits.ts";
import { noRetry } from "../../core/spec/spec.ts";
import { notifyTable } from "../schema/notify.ts";
import { resourcesSchema } from "../schema/resources.ts";
import { retentionSchema } from "../schema/retention.ts";
import { concurrencySchema } from "./concurrency.ts";
import { driverKeys } from "./drivers/keys.ts";
import { gpuKeys } from "./gpu-keys.ts";
import { hookTables } from "./hooks.ts";
import { scheduleTables } from "./schedules.ts";

export const typeDefaults = {
  executor: "bash",
  killGraceMs: 10_000,
  cleanupTimeoutMs: 600_000,
  priority: 0,
  onLost: "hold",
  retry: noRetry,
} as const;

const closed = { additionalProperties: false } as const;

export const duration = (description: string) =>
  Type.Unsafe<number | string>({ type: ["number", "string"], minimum: 0, description });

const name = Type.String({
  minLength: 1,
  description: "The variable's name: letters, digits and _, not starting with a digit.",
});
const description = Type.Optional(
  Type.String({ description: "The variable's purpose. Shown when its value is missing." }),
);
const kind = Type.Optional(
  Type.Enum(["string", "integer", "number", "boolean"], {
    description: "The type that values must have. Default: string, which accepts any value.",
  }),
);
const scalar = Type.Unsafe<string | number | boolean>({
  type: ["string", "number", "boolean"],
  description: "The default value. It is stored as a string.",
});

const environment = Type.Object(
  {
    default: Type.Optional(
      Type.Array(Type.Object({ name, value: scalar, description, type: kind }, closed), {
        description: "Variables with a default value that a task can override.",
      }),
    ),
    required: Type.Optional(
      Type.Array(Type.Object({ name, description, type: kind }, closed), {
        description: "Variables that every submission must set.",
      }),
    ),
    optional: Type.Optional(
      Type.Array(Type.Object({ name, description, type: kind }, closed), {
        description: "Variables that a task may set. They are unset otherwise.",
      }),
    ),
  },
  {
    ...closed,
    description:
      "The variables that the type declares. A task may also set others, unless strict_environment is set.",
  },
);

const retry = Type.Object(
  {
    attempts: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: limits.attemptsMax,
        description:
          "The total number of attempts. Default: 1 (no retry), because most commands are not safe to repeat.",
      }),
    ),
    backoff: Type.Optional(
      Type.Enum(["constant", "linear", "exponential"], {
        description:
          "How the delay grows between attempts. Default: exponential, which doubles it each time.",
      }),
    ),
    delay: Type.Optional(duration("The delay before the second attempt. Default: 1s.")),
    max_delay: Type.Optional(duration("The maximum delay. Default: 5m.")),
    jitter: Type.Optional(
      Type.Integer({
        minimum: 0,
        maximum: 100,
        description:
          "Shortens each delay at random by up to this percentage, so that tasks that failed together do not retry together. Default: 10.",
      }),
    ),
    on_exit: Type.Optional(
      Type.Array(Type.Integer({ minimum: 1, maximum: 255 }), {
        minItems: 1,
        description:
          "Retry only on these exit codes. Default: retry on any failure except a cancel.",
      }),
    ),
    memory_growth: Type.Optional(
      Type.Number({
        minimum: 1.01,
        maximum: 16,
        description:
          "Multiplies the memory limit after an attempt that ran out of memory. Default: it stays.",
      }),
    ),
  },
  { ...closed, description: "The retry policy for failed attempts." },
);

const cleanup = Type.Object(
  {
    command: Type.String({
      minLength: 1,
      description: "The command to run, with the task's executor and variables.",
    }),
    timeout: Type.Optional(duration("The cleanup's own timeout. 0 disables it. Default: 10m.")),
    from_checkpoint: Type.Optional(
      Type.Boolean({
        description: "Skip the cleanup of an attempt that saved no checkpoint. Default: false.",
      }),
    ),
  },
  {
    ...closed,
    description: "Runs once after each attempt that failed, timed out, was cancelled or was lost.",
  },
);

/** The schema of a task type file. @see docs/task-type-keys.md */
export const taskTypeSchema = Type.Object(
  {
    command: Type.Optional(
      Type.String({
        minLength: 1,
        description:
          "The command to run. $NAME reads a variable; {{.NAME}} inserts its value as one shell word. Required unless there are steps.",
      }),
    ),
    steps: Type.Optional(
      Type.Unsafe<Readonly<Record<string, unknown>>>({
        type: "object",
        description: "The steps of a workflow, by name.",
      }),
    ),
    run_timeout: Type.Optional(
      duration("The time after which a run of the workflow is stopped. Default: none."),
    ),
    max_runs: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: limits.poolLimitMax,
        description: "The runs of the workflow that the cluster runs at once. Default: no limit.",
      }),
    ),
    strict_shell: Type.Optional(
      Type.Boolean({
        description:
          "True runs bash with `set -euo pipefail`. With false, only the last exit code counts. By default, a script runs to its end, and fails if one of its commands has failed.",
      }),
    ),
    oom_policy: Type.Optional(
      Type.Enum(["kill", "continue"], {
        description:
          "At the memory limit, kill the task, or only its largest process and continue. Default: kill.",
      }),
    ),
    tty: Type.Optional(
      Type.Boolean({ description: "Run the command on a pseudo-terminal. Default: false." }),
    ),
    ports: Type.Optional(
      Type.Array(Type.String(), {
        description:
          "Ports that the command listens on: a name for any free one, or NAME=NUMBER. With :shared at its end, colleagues can reach it.",
      }),
    ),
    cwd: Type.Optional(
      Type.String({
        description:
          "An absolute path on the node, in which the command runs. Default: the task's own directory.",
      }),
    ),
    labels: Type.Optional(
      Type.Unsafe<Readonly<Record<string, unknown>>>({
        type: "object",
        description: 'Labels to find its tasks by, such as { team = "data" }. Default: none.',
      }),
    ),
    executor: Type.Optional(
      Type.String({
        minLength: 1,
        description:
          "The program that runs the command, as `executor -c command`. Default: the command's #! line, or else bash.",
      }),
    ),
    timeout: Type.Optional(
      duration(
        "The time from the start until SIGTERM: seconds or a duration such as 1h. 0 means none. Default: none, but 1h for wait_for.",
      ),
    ),
    kill_grace: Type.Optional(
      duration("The time between SIGTERM and SIGKILL: seconds or a duration. Default: 10s."),
    ),
    tags: Type.Optional(
      Type.Array(Type.String({ minLength: 1, pattern: "^[^\\s,\\x00-\\x1f\\x7f-\\x9f]+$" }), {
        maxItems: limits.tagsMax,
        description: "Tags that a worker must have. Default: none, so any worker can run the task.",
      }),
    ),
    priority: Type.Optional(
      Type.Integer({
        minimum: -1_000_000,
        maximum: 1_000_000,
        description: "Higher runs first. Default: 0.",
      }),
    ),
    description: Type.Optional(Type.String({ description: "A one-line summary of the type." })),
    documentation: Type.Optional(
      Type.String({ description: "Longer notes, such as requirements and caveats." }),
    ),
    environment: Type.Optional(environment),
    secrets: Type.Optional(
      Type.Array(Type.String({ minLength: 1 }), {
        maxItems: limits.typeSecretsMax,
        description:
          "The names of secrets, set with `blanket secret set`, that tasks get as variables. Default: none.",
      }),
    ),
    strict_environment: Type.Optional(
      Type.Boolean({
        description: "Reject variables that the type does not declare. Default: false.",
      }),
    ),
    allow_uploads: Type.Optional(
      Type.Unsafe<boolean | string[]>({
        type: ["boolean", "array"],
        items: { type: "string", minLength: 1, holds: "path" },
        description:
          "The files and directories that a token restricted to this type may upload, or true for any. Default: false.",
      }),
    ),
    files_to_include: Type.Optional(
      Type.Array(Type.Array(Type.String({ minLength: 1 }), { minItems: 1, maxItems: 2 }), {
        description:
          "Pairs of a glob, relative to this file, and a destination in the task's directory. Matches are copied recursively when the task starts. Default: none.",
      }),
    ),
    checkpoint_paths: Type.Optional(
      Type.Array(Type.String({ holds: "path" }), {
        maxItems: limits.checkpointPathsMax,
        description:
          "Files, directories or globs that are saved for the next attempt when one ends without success. Default: none.",
      }),
    ),
    data: Type.Optional(
      Type.Array(Type.String(), {
        maxItems: limits.dataUsesMax,
        description:
          "The data sets that the command reads, each as NAME[@VERSION][:PATH]. Default: none.",
      }),
    ),
    outputs: Type.Optional(
      Type.Array(Type.String({ holds: "path" }), {
        maxItems: limits.outputPatternsMax,
        description:
          "Files, directories or globs in the task's directory that dependent tasks receive. Default: none.",
      }),
    ),
    optional_outputs: Type.Optional(
      Type.Array(Type.String({ holds: "path" }), {
        maxItems: limits.outputPatternsMax,
        description: "Like outputs, but the task succeeds without them. Default: none.",
      }),
    ),
    on_lost: Type.Optional(
      Type.Enum(["hold", "rerun", "skip"], {
        description:
          "The policy if a node is lost while it runs the task. Default: hold, which never reruns it automatically.",
      }),
    ),
    resources: Type.Optional(
      resourcesSchema({
        description:
          "What a task needs of its node: cpus, memory, gpus, pids and named counts. Default: only a slot.",
      }),
    ),
    ...gpuKeys,
    ...driverKeys,
    concurrency: Type.Optional(concurrencySchema),
    retry: Type.Optional(retry),
    cleanup: Type.Optional(cleanup),
    retention: Type.Optional(retentionSchema),
    schedule: Type.Optional(scheduleTables),
    hook: Type.Optional(hookTables),
    notify: Type.Optional(notifyTable),
  },
  closed,
);

export type TaskTypeDocument = Static<typeof taskTypeSchema>;
