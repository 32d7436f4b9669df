// A submitted file grants what `run` grants. @see docs/security.md#submitted-files

import type { Actor } from "../access/owner.ts";
import { sameData } from "../compare.ts";
import { type TypeDriver, optionsFor, imageFor, tableOf } from "../driver/choice.ts";
import { formatDuration } from "../duration.ts";
import { BlanketError } from "../errors.ts";
import { isTable } from "../input/is-table.ts";
import { limits } from "../limits.ts";
import { rulesOf } from "../pool/membership.ts";
import type { FileAuthor } from "../spec/file-reference.ts";
import type { PoolRule } from "../spec/pool-rule.ts";
import type { TaskSpec } from "../spec/spec.ts";
import {
  isSubmittedType,
  type TaskFiles,
  submittedFileOf,
  includesOf,
  authorOf,
  ownedName,
  isPoolOfFile,
} from "../spec/submitted-file.ts";
import type { TaskType, Step } from "../task-type/task-type.ts";
import type { LoadedType } from "../task-type/type-entry.ts";
import { isAdmin } from "./privacy.ts";

/**
 * Every key of a type or a step, by the rule that applies to it in a submitted file. A table's name
 * stands for all of its keys. A test compares this with the schemas.
 */
export const fileKeys = {
  /** `run` has such an option, or a script could do the same. */
  free: [
    "command",
    "steps",
    "run_timeout",
    "strict_shell",
    "oom_policy",
    "tty",
    "ports",
    "labels",
    "executor",
    "tags",
    "description",
    "documentation",
    "environment.default",
    "environment.required",
    "environment.optional",
    "allow_uploads",
    "checkpoint_paths",
    "data",
    "outputs",
    "optional_outputs",
    "on_lost",
    "resources",
    "gpu_memory",
    "gpu_model",
    "preemptible",
    "retry.attempts",
    "retry.backoff",
    "retry.delay",
    "retry.max_delay",
    "retry.jitter",
    "retry.on_exit",
    "retry.memory_growth",
    "cleanup.from_checkpoint",
    "notify.on",
    "notify.to",
    "notify.overdue",
    "notify.after_failures",
    "wait_for",
    "poll",
    "needs",
    "if",
    "each.step",
    "each.file",
    "each.files",
    "each.follow",
    "each.variable",
    "each.data",
    "matrix",
    "array",
    "as",
    "max_parallel",
    "max_failures",
    "pack",
    "batch",
    "gang",
    "creates",
    "allow_failure",
    "only_if",
    "approve",
    "same_node_as",
    "uses",
  ],
  /** The step is checked as a submission of that type, with its other keys as the options. */
  storedType: ["type"],
  /** Never read from a node's disk. */
  uploaded: ["files_to_include"],
  /** See `asCallersChoice`. */
  driver: [
    "driver",
    "container",
    "slurm",
    "pbs",
    "sge",
    "driver_options",
    "cwd",
    "strict_environment",
  ],
  /** See `withOwnPools`. */
  pool: ["concurrency", "max_runs"],
  /** Limited as the author's options are. So is the priority of a cleanup. */
  limited: ["priority", "kill_grace", "cleanup.command", "timeout", "cleanup.timeout"],
  adminOnly: ["secrets", "retention"],
  /** They need a name in the cluster. */
  storedOnly: ["hook", "schedule", "retention.max_bytes"],
} as const;

/** Set if a valid file has a key that its author may not use. */
export function keyRefusal(file: LoadedType, author: FileAuthor): BlanketError | undefined {
  const stored = storedKeyRefusal(file);
  if (stored !== undefined) return stored;
  const { name, type } = file;
  const { maxPriority = Infinity } = author;
  if (tablesOf(file).some(({ priority }) => Number(priority) > maxPriority)) {
    const message = `${name} sets a priority above its submitter's limit; use ${maxPriority} or less.`;
    return new BlanketError("SCOPE_EXCEEDED", message, { field: "priority", maxPriority });
  }
  if (author.isAdmin) return undefined;
  const reserved = firstKeyIn(file, fileKeys.adminOnly);
  if (reserved !== undefined) return needsAdmin(name, reserved, `sets ${reserved}`);
  if (type && commandsIn(type).some(({ killGraceMs }) => killGraceMs > limits.killGraceMsMax)) {
    const most = formatDuration(limits.killGraceMsMax);
    return needsAdmin(name, "kill_grace", `sets a kill_grace of more than ${most}`);
  }
  return undefined;
}

/** Set if the file, which may be invalid, has a key that works only in a stored type. */
export function storedKeyRefusal(file: LoadedType): BlanketError | undefined {
  const stored = firstKeyIn(file, fileKeys.storedOnly);
  return stored === undefined ? undefined : needsStoredType(file.name, stored);
}

function firstKeyIn(file: LoadedType, keys: readonly string[]): string | undefined {
  const tables = tablesOf(file);
  return keys.find((key) => tables.some((table) => hasKey(table, key)));
}

function tablesOf({ document }: LoadedType) {
  return [document, ...Object.values(document?.["steps"] ?? {})].filter(isTable);
}

function hasKey(table: Readonly<Record<string, unknown>>, path: string): boolean {
  const [key = "", inner] = path.split(".");
  const value = table[key];
  if (inner !== undefined) return isTable(value) && hasKey(value, inner);
  return Array.isArray(value) ? value.length > 0 : value !== undefined;
}

function needsStoredType(type: string, key: string): BlanketError {
  const advice = key === "schedule" ? "remove it and use `blanket schedule add`" : "remove it";
  const message = `${key} works only in a stored type: ${advice}, or store the file with \`blanket apply\`.`;
  return new BlanketError("TYPE_INVALID", `${type}: ${message}`, {
    type,
    problems: [{ key, message }],
  });
}

export function needsAdmin(type: string, field: string, what: string): BlanketError {
  const message = `${type} ${what}, which only an admin's own file may; remove that, or ask an admin to \`blanket apply\` the file.`;
  return new BlanketError("SCOPE_EXCEEDED", message, { type, field, scope: "admin" });
}

/** The type itself, or those of its steps that have their own command. */
export function commandsIn(type: TaskType): readonly TaskType[] {
  return type.steps?.flatMap(({ work }) => (work.kind === "inline" ? work.type : [])) ?? [type];
}

/**
 * A type and its task as the checks of drivers must see them. They trust a type, so a file's tables
 * become the task's own options, and the file vouches for nothing.
 */
export function asCallersChoice(
  type: TaskType,
  spec: TaskSpec,
): readonly [type: TypeDriver & { readonly name: string }, task: TaskSpec] {
  if (!isSubmittedType(spec.type)) return [type, spec];
  // The runtime is already the task's driver.
  const { image: _image, runtime: _runtime, ...table } = optionsFor(type, spec);
  const options = Object.entries(table).map(([key, value]) => [key, JSON.stringify(value)]);
  const image = imageFor(type, spec);
  const chosen = {
    ...(image !== undefined && { image }),
    ...(options.length > 0 && { driverOptions: Object.fromEntries(options) }),
  };
  return [{ name: type.name }, { ...spec, ...chosen }];
}

/** Tasks are placed without reading their file, so nothing would heed a plug-in's `secrets`. */
export function pluginRefusal(type: TaskType, { driver }: TaskSpec): BlanketError | undefined {
  if (!isSubmittedType(type.name) || type.secrets.length === 0) return undefined;
  if (tableOf(driver) !== "driver_options") return undefined;
  const message = `a submitted file cannot pass secrets to the plug-in ${driver}; store it with \`blanket apply\`.`;
  return new BlanketError("FIELD_INVALID", message, { field: "driver" });
}

/**
 * Records the caller on a file among the uploads. `before` is the task or schedule that it changes.
 * An unchanged file keeps its author, and a new one is an admin's only if the old one was too.
 */
export function withAuthor<Task extends TaskFiles>(
  actor: Pick<Actor, "owner" | "scope" | "maxPriority">,
  task: Task,
  before?: TaskFiles,
): Task {
  const text = submittedFileOf(task);
  if (text === undefined) return task;
  const { maxPriority } = actor;
  const old = before && submittedFileOf(before);
  const isTrusted = isAdmin(actor) && (old === undefined || old.author?.isAdmin === true);
  const caller: FileAuthor = {
    owner: old?.author?.owner ?? actor.owner,
    ...(isTrusted && { isAdmin: true }),
    ...(maxPriority !== undefined && { maxPriority }),
  };
  const isSame =
    before && old?.sha256 === text.sha256 && sameData(includesOf(before), includesOf(task));
  const author = isSame ? authorOf(before) : caller;
  return { ...task, files: task.files.with(task.files.indexOf(text), { ...text, author }) };
}

/** The caller that `withAuthor` records as this author. */
export function actorOf({ isAdmin: isTrusted, ...author }: FileAuthor) {
  return { ...author, scope: isTrusted ? "admin" : "submit" } as const;
}

/**
 * A file's own limits count only its owner's tasks. A table that names a pool joins it as the
 * option `pool` does, under the rule that `join` returns.
 */
export function withOwnPools(
  type: TaskType,
  author: FileAuthor,
  join: (pool: string) => PoolRule,
): TaskType {
  function pooled<Keys extends Pick<TaskType, "concurrency">>(keys: Keys): Keys {
    const { concurrency: rule } = keys;
    if (rule === undefined) return keys;
    const own = { ...rule, pool: ownedName(rule.pool, author) };
    return { ...keys, concurrency: isPoolOfFile(rule.pool) ? own : join(rule.pool) };
  }
  function pooledStep({ work, ...step }: Step): Step {
    if (work.kind === "inline") return { ...step, work: { ...work, type: pooled(work.type) } };
    return { ...step, work: { ...work, overrides: pooled(work.overrides) } };
  }
  return { ...pooled(type), ...(type.steps && { steps: type.steps.map(pooledStep) }) };
}

export function joinedPoolWarnings(type: TaskType | undefined): readonly string[] {
  const pools = new Set(type && rulesOf(type).map(({ pool }) => pool));
  return [...pools]
    .filter((pool) => !isPoolOfFile(pool))
    .map((pool) => `the pool ${pool} keeps its own limits, so those in the file do not apply`);
}
