import { keeperDriverName } from "../driver/names.ts";
import { userTags } from "../features.ts";
import { builtInResources, toResourcesView } from "../resources/resources.ts";
import { dataUseText } from "../spec/data-use.ts";
import type { NotifyRule } from "../spec/notify-rule.ts";
import type { TaskSpec } from "../spec/spec.ts";
import type { UserFieldName } from "../spec/user-fields.ts";
import { maskSecrets } from "../task-type/mask.ts";
import { quoteWord } from "../task-type/template.ts";

type Flag = readonly [name: string, value: string | number | undefined];

/**
 * The command line that starts an interactive task like this one, with its secrets masked.
 * Undefined if `blanket run` cannot have made the task.
 */
export function runLine(spec: TaskSpec, typeTags: readonly string[] = []): string | undefined {
  const {
    DEFAULT_COMMAND: command,
    BLANKET_COMMAND: _typed,
    ...variables
  } = maskSecrets(spec.environment);
  if (spec.type !== "bash_task" || command === undefined) return undefined;
  const { here, tty, cwd, files } = spec;
  const tags = userTags(spec.tags).filter((tag) => !typeTags.includes(tag));
  const flags: readonly Flag[] = [
    ...tags.map((tag): Flag => ["--tags", tag]),
    ...Object.values(optionFlags(spec)).flat(),
    ...files.map(({ path, secret }): Flag => (secret ? ["--secret", secret] : ["-f", path])),
    ...pairs("-e", variables),
  ];
  const words = flags.flatMap(([name, value]) => (value === undefined ? [] : [name, word(value)]));
  const start = here
    ? `cd ${word(cwd ?? ".")} && blanket run ${tty ? "-i " : ""}--here`
    : "blanket run -i";
  return [start, ...words, "--", word(command)].join(" ");
}

function dataFlags({ data = [] }: TaskSpec): readonly Flag[] {
  return data.map((use) => ["--data", dataUseText(use)]);
}

function optionFlags(spec: TaskSpec): Readonly<Record<UserFieldName, readonly Flag[]>> {
  const { driver, image, onLost, ports = [], outputs = [], timeoutMs = 0 } = spec;
  const isImplied = driver === (image === undefined ? keeperDriverName : "container");
  const resources = Object.entries(toResourcesView(spec.resources));
  return {
    name: [["--name", spec.name]],
    labels: pairs("--label", spec.labels),
    priority: [["--priority", spec.priority || undefined]],
    timeoutMs: [["--timeout", timeoutMs / 1_000 || undefined]],
    killGraceMs: [["--kill-grace", spec.killGraceMs && spec.killGraceMs / 1_000]],
    onLost: [["--on-lost", onLost === "hold" ? undefined : onLost]],
    pool: [["--pool", spec.pool]],
    resources: resources.map(resourceFlag),
    gpuMemory: [["--gpu-memory", spec.gpuMemory && exactSize(spec.gpuMemory)]],
    gpuModel: [["--gpu-model", spec.gpuModel?.join()]],
    oomPolicy: [["--oom-policy", spec.oomPolicy]],
    image: [["--image", image]],
    driver: [["--driver", isImplied ? undefined : driver]],
    driverOptions: pairs("--driver-option", maskSecrets(spec.driverOptions ?? {})),
    ports: ports.map((port) => ["--expose", port]),
    cwd: [["--cwd", spec.here ? undefined : spec.cwd]],
    data: dataFlags(spec),
    outputs: outputs.map((glob) => ["--output", glob]),
    notify: spec.notify ? notifyFlags(spec.notify) : [],
    // The start of the line has these.
    tty: [],
    interactive: [],
    here: [],
    // A retry drops the times.
    notBefore: [],
    expires: [],
    // An interactive task cannot have these.
    retries: [],
    stdin: [],
    preemptible: [],
    checkpointPaths: [],
  };
}

function pairs(flag: string, values: Readonly<Record<string, string>> = {}): readonly Flag[] {
  return Object.entries(values).map((pair) => [flag, pair.join("=")]);
}

function notifyFlags({ to, on, overdueMs, afterFailures }: NotifyRule): readonly Flag[] {
  return [
    ["--notify", to.join()],
    ["--notify-on", on.join()],
    ["--notify-overdue", overdueMs && overdueMs / 1_000],
    ["--notify-after-failures", afterFailures],
  ];
}

function resourceFlag([name, amount]: readonly [string, number]): Flag {
  if (!builtInResources.includes(name)) return ["--resource", `${name}=${amount}`];
  return [`--${name}`, name === "memory" ? exactSize(amount) : amount];
}

const sizeUnits = Object.entries({ GB: 1e9, GiB: 2 ** 30, MB: 1e6, MiB: 2 ** 20 });

function exactSize(bytes: number): string {
  const [unit, size] = sizeUnits.find(([, each]) => bytes % each === 0) ?? ["B", 1];
  return `${bytes / size}${unit}`;
}

function word(value: string | number): string {
  const text = String(value);
  return /^[\w@%+=:,./-]+$/.test(text) ? text : quoteWord(text);
}
