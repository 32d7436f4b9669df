import { adviseOnDuration, parseDuration } from "../../core/duration.ts";
import { BlanketError } from "../../core/errors.ts";
import { outputPatternProblem } from "../../core/input/output-patterns.ts";
import { quoted } from "../../core/input/text.ts";
import { limits } from "../../core/limits.ts";
import { readGpuKeys } from "../../core/resources/gpu-options.ts";
import { readResources } from "../../core/resources/parse-resources.ts";
import { portsProblem } from "../../core/resources/ports.ts";
import { mergeResources } from "../../core/resources/resources.ts";
import type { RetryPolicy } from "../../core/spec/spec.ts";
import type { UserFields } from "../../core/spec/user-fields.ts";
import { posixShellOf } from "../../core/task-type/executor.ts";
import type { TaskType } from "../../core/task-type/task-type.ts";
import { parseUserFields, type UserFieldsBody } from "../rest/user-fields.ts";
import { fromNotifyTable, readNotify } from "../schema/notify.ts";
import { readRetention } from "../schema/retention.ts";
import { readConcurrency } from "./concurrency.ts";
import { readDriver } from "./drivers/keys.ts";
import { typeDefaults, type TaskTypeDocument } from "./schema.ts";
import { readVariables, type Note } from "./variables.ts";

export type Settings = Omit<TaskType, "command">;

/** Reads the keys of a type file or of a step, other than commands, steps and schedules. */
export function readSettings(name: string, document: TaskTypeDocument, note: Note): Settings {
  const timeoutMs = readDuration("timeout", document.timeout, 0, note);
  const killGraceMs = readDuration(
    "kill_grace",
    document.kill_grace,
    typeDefaults.killGraceMs,
    note,
  );
  return {
    name,
    executor: readExecutor(document, note),
    ...readShell(document, note),
    ...readStreams(document, note),
    ...readCwd(document, note),
    ...readLabels(document, note),
    timeoutMs,
    killGraceMs,
    tags: readTags(document.tags ?? [], note),
    priority: document.priority ?? typeDefaults.priority,
    description: document.description ?? "",
    documentation: document.documentation ?? "",
    variables: readVariables(document, note),
    secrets: [...new Set(document.secrets)],
    ...(document.strict_environment === true && { isStrict: true }),
    filesToInclude: readFiles(document, note),
    onLost: document.on_lost ?? typeDefaults.onLost,
    ...(document.concurrency && { concurrency: readConcurrency(document.concurrency, name, note) }),
    retry: readRetry(document, note),
    ...(document.retry?.attempts === 1 && { forbidsRetries: true }),
    retention: readRetention(document.retention ?? {}, note),
    ...(document.notify && { notify: readNotify(fromNotifyTable(document.notify), note) }),
    ...readOutputs(document, note),
    ...readCheckpointPaths(document, note),
    ...readData(document, note),
    ...readResourceKeys(document, note),
    ...readDriver(document),
  };
}

function readResourceKeys(document: TaskTypeDocument, note: Note): Partial<Settings> {
  const { resources = {}, oom_policy: oomPolicy, preemptible } = document;
  return {
    ...mergeResources(undefined, readResources(resources, "task", note)),
    ...readGpuKeys(document, note),
    ...(oomPolicy && { oomPolicy }),
    ...(preemptible !== undefined && { preemptible }),
  };
}

export function readDuration(
  key: string,
  given: number | string | undefined,
  fallbackMs: number,
  note: Note,
): number {
  if (given === undefined) return fallbackMs;
  const ms = parseDuration(given);
  if (ms === undefined) note(key, `${key} is not a valid duration: ${adviseOnDuration(given)}.`);
  return ms ?? fallbackMs;
}

/** Drivers that users take for executors. They cannot run as `X -c command`. */
const driverExecutors: readonly string[] = ["container", "slurm"];

function readExecutor(document: TaskTypeDocument, note: Note): string {
  const executor = document.executor ?? typeDefaults.executor;
  if (driverExecutors.includes(executor)) {
    note("executor", `${executor} is a driver, not an executor: write driver = "${executor}".`);
  } else if (executor.includes("\0") || (/\s/.test(executor) && !executor.startsWith("/"))) {
    note(
      "executor",
      `executor must be one program without arguments, not ${JSON.stringify(executor)}: put options in the command (for example set -eu).`,
    );
  }
  return executor;
}

function readShell(
  { executor, strict_shell: isStrictShell }: TaskTypeDocument,
  note: Note,
): Pick<Settings, "namesBash" | "requiresBash" | "isStrictShell"> {
  if (isStrictShell === true && posixShellOf(executor ?? "bash") !== "bash")
    note("strict_shell", `strict_shell needs bash, not ${executor}: remove it, or the executor.`);
  return {
    ...(executor === "bash" && { namesBash: true }),
    ...((executor === "bash" || isStrictShell === true) && { requiresBash: true }),
    ...(isStrictShell !== undefined && { isStrictShell }),
  };
}

function readStreams(
  { tty, ports }: TaskTypeDocument,
  note: Note,
): Pick<Settings, "tty" | "ports"> {
  const problem = portsProblem(ports ?? []);
  if (problem !== undefined) note("ports", `${problem}.`);
  return { ...(tty !== undefined && { tty }), ...(ports && { ports }) };
}

function readCwd({ cwd }: TaskTypeDocument, note: Note): Pick<Settings, "cwd"> {
  return cwd === undefined ? {} : readAsSubmitted("cwd", { cwd }, note);
}

function readCheckpointPaths(
  { checkpoint_paths: checkpointPaths }: TaskTypeDocument,
  note: Note,
): Pick<Settings, "checkpointPaths"> {
  return checkpointPaths ? readAsSubmitted("checkpoint_paths", { checkpointPaths }, note) : {};
}

function readData({ data }: TaskTypeDocument, note: Note): Pick<Settings, "data"> {
  return data ? readAsSubmitted("data", { data }, note) : {};
}

function readLabels({ labels }: TaskTypeDocument, note: Note): Pick<Settings, "labels"> {
  if (labels === undefined) return {};
  const entries = Object.entries(labels);
  if (entries.length > limits.labelsMax)
    note("labels", `a task can have at most ${limits.labelsMax} labels: remove some.`);
  const texts = entries.flatMap(([key, value]) => {
    if (typeof value !== "object") return [[key, value as string | number | boolean] as const];
    note(
      "labels",
      `the label ${quoted(key)} must be a string, a number or a boolean: put its value in quotes, and also its name if that has a dot.`,
    );
    return [];
  });
  return { labels: {}, ...readAsSubmitted("labels", { labels: Object.fromEntries(texts) }, note) };
}

function readAsSubmitted(key: string, body: UserFieldsBody, note: Note): Partial<UserFields> {
  try {
    return parseUserFields(body);
  } catch (error) {
    if (!(error instanceof BlanketError)) throw error;
    note(key, error.message);
    return {};
  }
}

function readTags(tags: readonly string[], note: Note): readonly string[] {
  for (const tag of tags) {
    if (new TextEncoder().encode(tag).length > limits.tagBytesMax) {
      const message = `a tag is longer than ${limits.tagBytesMax} bytes: shorten ${tag.slice(0, 20)}….`;
      note("tags", message);
    }
  }
  return [...new Set(tags)].toSorted();
}

function readOutputs(
  document: TaskTypeDocument,
  note: Note,
): Pick<Settings, "outputs" | "optionalOutputs"> {
  const [required = [], optional = []] = (["outputs", "optional_outputs"] as const).map((key) => {
    for (const pattern of document[key] ?? []) {
      const problem = outputPatternProblem(pattern);
      if (problem !== undefined) note(key, `the output ${quoted(pattern)} ${problem}.`);
    }
    return document[key] ?? [];
  });
  const outputs = [...new Set([...required, ...optional])];
  const optionalOutputs = [...new Set(optional)].filter((each) => !required.includes(each));
  return {
    ...(outputs.length > 0 && { outputs }),
    ...(optionalOutputs.length > 0 && { optionalOutputs }),
  };
}

/** `settings` are a type's, or a step's with the workflow's defaults. */
export function checkMemoryGrowth({ retry, resources }: Settings, note: Note): void {
  if (retry.memoryPercent === undefined) return;
  const key = "retry.memory_growth";
  if (retry.attempts === 1) note(key, `${key} needs a further attempt: set retry.attempts.`);
  if (resources?.["memory"] === undefined)
    note(key, `${key} needs a limit to start from: set resources.memory.`);
}

function readFiles(document: TaskTypeDocument, note: Note): TaskType["filesToInclude"] {
  return (document.files_to_include ?? []).map(([glob = "", destination = "."], index) => {
    const key = `files_to_include[${index}]`;
    if (!staysInside(glob)) {
      note(
        key,
        `${key}: ${JSON.stringify(glob)} must be a relative path inside this file's directory.`,
      );
    }
    if (!staysInside(destination)) {
      note(key, `${key}: ${JSON.stringify(destination)} must stay inside the task's directory.`);
    }
    return [glob, destination] as const;
  });
}

function staysInside(path: string): boolean {
  if (/^[/~]|^[A-Za-z]:|\0/.test(path)) return false;
  return !path.split(/[/\\]/).includes("..");
}

function readRetry(document: TaskTypeDocument, note: Note): RetryPolicy {
  const { retry = {} } = document;
  const fallback = typeDefaults.retry;
  const delayMs = readDuration("retry.delay", retry.delay, fallback.delayMs, note);
  const longest = Math.max(delayMs, fallback.delayMsMax);
  const delayMsMax = readDuration("retry.max_delay", retry.max_delay, longest, note);
  if (delayMsMax < delayMs) {
    note(
      "retry.max_delay",
      "retry.max_delay is shorter than retry.delay: make it at least as long.",
    );
  }
  return {
    attempts: retry.attempts ?? fallback.attempts,
    backoff: retry.backoff ?? fallback.backoff,
    delayMs,
    delayMsMax,
    jitterPercent: retry.jitter ?? fallback.jitterPercent,
    ...(retry.memory_growth && { memoryPercent: Math.round(retry.memory_growth * 100) }),
    ...(retry.on_exit === undefined
      ? {}
      : { onExit: [...new Set(retry.on_exit)].toSorted((a, b) => a - b) }),
  };
}
