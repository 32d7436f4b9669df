import { didYouMean } from "../../core/did-you-mean.ts";
import { isTable } from "../../core/input/is-table.ts";
import { hidesShebang } from "../../core/task-type/shebang.ts";
import { placeholdersIn } from "../../core/task-type/step-controls.ts";
import type { Step, TaskType } from "../../core/task-type/task-type.ts";
import { readActions } from "../../core/task-type/template-actions.ts";
import type { LoadedType } from "../../core/task-type/type-entry.ts";
import { placeholder } from "../groups/item-placeholder.ts";
import { neverRunWarnings } from "./never-runs.ts";
import { dataWarnings, isSensor, skippedDataProblems } from "./step-data.ts";

/** A type that a step can run, with the keys of its file. */
interface KnownType {
  readonly name: string;
  readonly resources?: unknown;
  readonly steps?: unknown;
}

/**
 * Likely mistakes in a valid type. `types` are those that exist, or undefined if no node was asked.
 * `nearby` are the other files that are being checked.
 */
export function typeWarnings(
  { name, document, type }: Partial<Pick<LoadedType, "document" | "type">> & { name: string },
  types?: readonly KnownType[],
  nearby: readonly KnownType[] = [],
): readonly string[] {
  const literal = literalPlaceholders(document, "").map((problem) => `${name} ${problem}`);
  if (type?.steps === undefined) {
    const ignored = type && ignoredShebang(type);
    return ignored ? [...literal, `${name} ${ignored}`] : literal;
  }
  const inSteps = type.steps.flatMap((step) =>
    [
      missingType(step, types),
      step.work.kind === "inline" && ignoredShebang(step.work.type),
      barePlaceholder(step),
      shellInCreates(step),
      globInList(step),
      idleGrowth(step, types),
      ...nestedKeys(step, document, [...nearby, ...(types ?? [])]),
    ].flatMap((problem) =>
      problem && !isSensor(step) ? `the step ${step.name} of ${name} ${problem}` : [],
    ),
  );
  const skipped = skippedDataProblems(type).map(({ message }) => message.slice(0, -1));
  return [
    ...literal,
    ...inSteps,
    ...idleSharedGrowth(type),
    ...dataWarnings(type),
    ...neverRunWarnings(type),
    ...skipped,
  ];
}

/** The keys in which placeholders are filled in, and those that only people read. */
const filledKey =
  /^(?:steps\.[\w-]+\.)?(?:command|wait_for|cleanup\.command|creates|approve|uses\[\d+\]|documentation|(?:environment\.\w+\[\d+\]\.)?description)$/;
const stepValueKey = /^steps\.[\w-]+\.environment\.default\[\d+\]\.value$/;

function literalPlaceholders(value: unknown, key: string): readonly string[] {
  if (Array.isArray(value))
    return value.flatMap((item, index) => literalPlaceholders(item, `${key}[${index}]`));
  if (isTable(value)) {
    const isUpload = /^steps\.[\w-]+\.each$/.test(key) && ("file" in value || "files" in value);
    if (isUpload && !("step" in value)) return [];
    return Object.entries(value).flatMap(([name, child]) =>
      literalPlaceholders(child, key === "" ? name : `${key}.${name}`),
    );
  }
  if (typeof value !== "string" || filledKey.test(key)) return [];
  const [name] = placeholdersIn(value);
  const isStepValue = stepValueKey.test(key);
  if (name === undefined || (isStepValue && readActions(value).faults.length === 0)) return [];
  const why = isStepValue
    ? "which stays as it is, because the value also has another template action"
    : "where placeholders are not filled in";
  return [
    `has {{.${name}}} in ${key}, ${why}; unless the text is for another program, write the value itself, or use $${name} in the command`,
  ];
}

function ignoredShebang(type: TaskType): string | undefined {
  return hidesShebang(type, type.command.source)
    ? "has a #! line, which is ignored because executor is set; remove one of them"
    : undefined;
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

function barePlaceholder({ work, items }: Step): string | undefined {
  if (work.kind !== "inline" || items === undefined) return undefined;
  // `find -exec` and `xargs -I` have a `{}` of their own.
  const own = work.type.command.source.replaceAll(/(?:\s-(?:exec|execdir|ok)\s|\bxargs\s).*/g, "");
  const form = placeholder.exec(own)?.[0];
  return (
    form && `has ${form} in its command, which only \`blanket run\` replaces; use "$BLANKET_ITEM"`
  );
}

function shellInCreates({ creates = "" }: Step): string | undefined {
  const name = /\$\{?([A-Za-z_]\w*)/.exec(creates)?.[1];
  if (name !== undefined)
    return `has $${name} in creates, which no shell expands; write {{.${name}}}`;
  return creates.includes("$(")
    ? "has $(…) in creates, which no shell expands; pass the value as a variable, and write {{.NAME}}"
    : undefined;
}

/** Not a URL, a regular expression or a cron expression. */
function isGlob(item: string): boolean {
  return /\*\.|\/.*\*|\*\//.test(item) && !/[\s:^$]|\.\*./.test(item);
}

function globInList({ items }: Step): string | undefined {
  const glob = items?.kind === "list" ? items.items.find(isGlob) : undefined;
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
