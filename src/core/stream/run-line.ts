import { keeperDriverName } from "../driver/names.ts";
import { userTags } from "../features.ts";
import { builtInResources, toResourcesView } from "../resources/resources.ts";
import { maskSecrets } from "../task-type/mask.ts";
import { quoteWord } from "../task-type/template.ts";
import type { TaskSpec } from "../task/spec.ts";

type Flag = readonly [name: string, value: string | number | undefined];

/**
 * The command line that starts an interactive task like this one, with its secrets masked.
 * Undefined if `blanket run` cannot have made the task.
 */
export function runLine(spec: TaskSpec, typeTags: readonly string[] = []): string | undefined {
  const { DEFAULT_COMMAND: command, ...variables } = maskSecrets(spec.environment);
  if (spec.type !== "bash_task" || command === undefined) return undefined;
  const { here, tty, cwd, files, driver, image, timeoutMs = 0 } = spec;
  const isImplied = driver === (image === undefined ? keeperDriverName : "container");
  const tags = userTags(spec.tags).filter((tag) => !typeTags.includes(tag));
  const flags: readonly Flag[] = [
    ["--name", spec.name],
    ...pairs("--label", spec.labels),
    ...tags.map((tag): Flag => ["--tags", tag]),
    ["--priority", spec.priority || undefined],
    ["--timeout", timeoutMs / 1_000 || undefined],
    ["--pool", spec.pool],
    ...resourceFlags(spec),
    ["--oom-policy", spec.oomPolicy],
    ["--image", image],
    ["--driver", isImplied ? undefined : driver],
    ...pairs("--driver-option", maskSecrets(spec.driverOptions ?? {})),
    ...(spec.ports ?? []).map((port): Flag => ["--expose", port]),
    ["--cwd", here ? undefined : cwd],
    ...files.map(({ path }): Flag => ["-f", path]),
    ...pairs("-e", variables),
  ];
  const words = flags.flatMap(([name, value]) => (value === undefined ? [] : [name, word(value)]));
  const start = here
    ? `cd ${word(cwd ?? ".")} && blanket run ${tty ? "-i " : ""}--here`
    : "blanket run -i";
  return [start, ...words, "--", word(command)].join(" ");
}

function pairs(flag: string, values: Readonly<Record<string, string>> = {}): readonly Flag[] {
  return Object.entries(values).map((pair) => [flag, pair.join("=")]);
}

function resourceFlags(spec: TaskSpec): readonly Flag[] {
  return [
    ...Object.entries(toResourcesView(spec.resources)).map(resourceFlag),
    ["--gpu-memory", spec.gpuMemory && exactSize(spec.gpuMemory)],
    ["--gpu-model", spec.gpuModel?.join()],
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
