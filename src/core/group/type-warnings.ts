import { didYouMean } from "../did-you-mean.ts";
import { isTable } from "../input/is-table.ts";
import type { Step, TaskType } from "../task-type/task-type.ts";
import type { LoadedType } from "../task-type/type-entry.ts";
import { dataWarnings, isSensor } from "./step-data.ts";

/** A type that a step can run, with the keys of its file. */
interface KnownType {
  readonly name: string;
  readonly resources?: unknown;
  readonly steps?: unknown;
}

/**
 * Likely mistakes that leave a type valid. `types` are those that exist, or undefined if no node
 * was asked. `nearby` are the other files that are being checked.
 */
export function typeWarnings(
  { name, document, type }: Partial<Pick<LoadedType, "document" | "type">> & { name: string },
  types?: readonly KnownType[],
  nearby: readonly KnownType[] = [],
): readonly string[] {
  if (type?.steps === undefined) return [];
  const inSteps = type.steps.flatMap((step) =>
    [
      missingType(step, types),
      globInList(step),
      idleGrowth(step, types),
      ...nestedKeys(step, document, [...nearby, ...(types ?? [])]),
    ].flatMap((problem) =>
      problem && !isSensor(step) ? `the step ${step.name} of ${name} ${problem}` : [],
    ),
  );
  return [...inSteps, ...idleSharedGrowth(type), ...dataWarnings(type)];
}

function missingType({ work }: Step, types?: readonly KnownType[]): string | undefined {
  const names = types?.map(({ name }) => name);
  if (work.kind !== "type" || names === undefined || names.includes(work.name)) return undefined;
  const close = didYouMean(work.name, names);
  const advice = close === undefined ? "fix the name" : `change it to ${close}`;
  return `runs the type ${work.name}, which this node does not have; ${advice}, or add that type before you submit the workflow`;
}

/** The keys that do not do for a workflow what they do for a command. */
function nestedKeys({ name, work }: Step, document: unknown, types: readonly KnownType[]) {
  if (work.kind !== "type" || !isTable(types.find((type) => type.name === work.name)?.steps))
    return [];
  const steps = isTable(document) ? document["steps"] : undefined;
  const table = isTable(steps) ? steps[name] : undefined;
  const ignored = `which has no effect, because ${work.name} is a workflow; set it in the steps of ${work.name}`;
  const effects = {
    timeout: `which replaces the timeout of each step of ${work.name}; to limit them together, set run_timeout in ${work.name}`,
    creates: ignored,
    outputs: ignored,
    optional_outputs: ignored,
  };
  return Object.entries(effects).flatMap(([key, effect]) =>
    isTable(table) && key in table ? `has ${key}, ${effect}` : [],
  );
}

/** Not a URL, a regular expression or a cron expression. */
function isFileGlob(item: string): boolean {
  return /\*\.|\/.*\*|\*\//.test(item) && !/[\s:^$]|\.\*./.test(item);
}

function globInList({ items }: Step): string | undefined {
  const glob = items?.kind === "list" ? items.items.find(isFileGlob) : undefined;
  return (
    glob &&
    `has ${glob} in the list of each, where it is one item; for a member for each uploaded or included file, write each = { files = ${JSON.stringify(glob)} }`
  );
}

const noAttempt = "but no further attempt; set retry.attempts";

/** The parser refuses the same in a step that has its own command. */
function idleGrowth({ work }: Step, types?: readonly KnownType[]): string | undefined {
  if (work.kind !== "type" || work.overrides.retry?.memoryPercent === undefined) return undefined;
  if (work.overrides.retry.attempts === 1) return `has retry.memory_growth, ${noAttempt}`;
  const target = types?.find(({ name }) => name === work.name);
  const hasLimit = [work.overrides.resources, target?.resources].some(
    (resources) => isTable(resources) && "memory" in resources,
  );
  if (target === undefined || hasLimit) return undefined;
  return "has retry.memory_growth, but no limit to start from; set resources.memory";
}

function idleSharedGrowth({ name, retry, steps = [] }: TaskType): readonly string[] {
  if (retry.memoryPercent === undefined) return [];
  if (retry.attempts === 1) return [`${name} has retry.memory_growth, ${noAttempt}`];
  const idle = steps.flatMap(({ name: step, work }) =>
    work.kind === "inline" && work.type.retry.memoryPercent && !work.type.resources?.["memory"]
      ? step
      : [],
  );
  if (idle.length === 0) return [];
  return [
    `${name} has retry.memory_growth, but no limit to start from in ${idle.join(", ")}; set resources.memory, or move retry into the steps that have a limit`,
  ];
}
