// The fields of a submission that make it a dependent or an array.

import { didYouMean } from "../../core/did-you-mean.ts";
import { batchConflict } from "../../core/group/batch/refusals.ts";
import { inlineItems, paddingMistake, parseRanges } from "../../core/group/inline-items.ts";
import { variableNameOf } from "../../core/group/item-table.ts";
import type { NewItems } from "../../core/group/view.ts";
import { isTable } from "../../core/input/is-table.ts";
import { dependencyFields } from "../../core/input/task-list.ts";
import { exceedsBytes, hasControlCharacter } from "../../core/input/text.ts";
import { limits } from "../../core/limits.ts";
import type { ArrayLimits, ArrayRequest, Axis, InlineItems } from "../../core/spec/array.ts";
import type { Condition, DependencyRequest } from "../../core/spec/dependency.ts";
import { isPackSize, packSizes } from "../../core/spec/pack.ts";
import type { Environment } from "../../core/task-type/environment.ts";
import { isVariableName, nameAdvice, scalarText } from "../../core/task-type/variable.ts";
import { invalid } from "../schema/text-checks.ts";

type AfterField = (typeof dependencyFields)[number];

const conditions = {
  after: "success",
  afterAny: "always",
  afterFailure: "failure",
} as const satisfies Record<AfterField, Condition>;

export const groupFieldNames = [...dependencyFields, "array", "gang"] as const;

/** Undefined if the task has no dependencies. @throws FIELD_INVALID */
export function parseDependencies(body: {
  readonly [Field in AfterField]?: string | readonly string[];
}): readonly DependencyRequest[] | undefined {
  const found = new Map<string, DependencyRequest>();
  for (const field of dependencyFields) {
    for (const task of [body[field] ?? []].flat()) {
      checkReference(field, task);
      if (found.has(task)) {
        throw invalid(field, `the dependency ${quoted(task)} is listed twice; list it once.`);
      }
      if (found.size === limits.dependenciesMax) {
        throw invalid(
          field,
          `a task can have at most ${limits.dependenciesMax} dependencies; submit them as an array, and depend on that.`,
        );
      }
      found.set(task, { task, on: conditions[field] });
    }
  }
  return found.size === 0 ? undefined : [...found.values()];
}

function checkReference(field: AfterField, task: string): void {
  const bytesMax = Math.max(limits.keyBytesMax, limits.nameBytesMax) + "name:".length;
  if (task.trim() !== "" && !exceedsBytes(task, bytesMax) && !hasControlCharacter(task)) return;
  throw invalid(field, `${field} contains ${quoted(task)}; give a task's id, name or key.`);
}

const sources = ["range", "matrix", "items", "each", "uploads", "data", "everyNode"] as const;
const limitNames = ["maxParallel", "maxFailures"] as const;

/**
 * `environment` holds the task's own variables, which a matrix must not set again.
 * @throws FIELD_INVALID
 */
export function parseArray(given: unknown, environment: Environment): ArrayRequest {
  if (!isTable(given)) throw refused('array must be an object, such as {"range": "1-100"}.');
  const names = Object.keys(given).filter((name) => given[name] !== null);
  assertKnown(names);
  const [source, second] = sources.filter((name) => names.includes(name) && given[name] !== false);
  if (source === undefined) throw refused(`array has no items; set one of ${sources.join(", ")}.`);
  if (second !== undefined) throw refused(`array has both ${source} and ${second}; keep one.`);
  const array = {
    items: parseItems(source, given[source], environment),
    ...parseLimits(given),
    ...parsePack(given["pack"] ?? undefined),
    ...parseBatch(given["batch"] ?? undefined),
  };
  const conflict = array.batch === undefined ? undefined : batchConflict(array);
  if (conflict !== undefined) throw refused(conflict);
  return array;
}

/** The field `array` of a retry. @throws FIELD_INVALID */
export function parseNewItems(given: {
  readonly each?: string;
  readonly uploads?: string;
}): NewItems {
  const { items } = parseArray(given, {});
  if ("path" in items) return items;
  throw refused("the array of a retry takes only each or uploads.");
}

function parseBatch(batch: unknown): ArrayLimits {
  if (batch === undefined) return {};
  if (isCount(batch) && batch <= limits.batchItemsMax) return { batch };
  throw refused(`array.batch must be an integer from 1 to ${limits.batchItemsMax}.`);
}

function parsePack(pack: unknown): ArrayLimits {
  if (pack === undefined) return {};
  if (isPackSize(pack)) return { pack };
  throw refused(`array.pack must be ${packSizes}.`);
}

function assertKnown(names: readonly string[]): void {
  const known: readonly string[] = [...sources, ...limitNames, "pack", "batch"];
  const unknown = names.find((name) => !known.includes(name));
  if (unknown === undefined) return;
  const close = didYouMean(unknown, known);
  const advice =
    close === undefined ? `valid fields are ${known.join(", ")}.` : `did you mean ${close}?`;
  throw refused(`array has the unknown field ${quoted(unknown)}; ${advice}`);
}

function parseLimits(given: Readonly<Record<string, unknown>>): ArrayLimits {
  const entries = limitNames.flatMap((name) => {
    const value = given[name] ?? undefined;
    if (value === undefined) return [];
    if (isCount(value)) return [[name, value] as const];
    throw refused(
      `array.${name} must be an integer from 1 to ${limits.arrayItemsMax}; omit it for no limit.`,
    );
  });
  return Object.fromEntries(entries);
}

function isCount(value: unknown): value is number {
  return Number.isInteger(value) && Number(value) >= 1 && Number(value) <= limits.arrayItemsMax;
}

function parseItems(
  source: (typeof sources)[number],
  value: unknown,
  environment: Environment,
): ArrayRequest["items"] {
  switch (source) {
    case "range":
      if (typeof value === "string") return counted(parseRange(value));
      throw refused('array.range must be a string, such as "1-1000", "0-100:5" or "1,3,7-9".');
    case "matrix":
      return counted({ kind: "matrix", axes: parseAxes(value, environment) });
    case "items":
      return counted({ kind: "list", items: parseValues("array.items", value) });
    case "each":
    case "uploads":
      if (typeof value === "string" && value !== "") {
        return { kind: source === "each" ? "file" : "uploads", path: value };
      }
      throw refused(`array.${source} must be the path of one of the task's uploads.`);
    case "data":
      if (typeof value === "string" && value !== "") return { kind: "data", files: value };
      throw refused('array.data must name one of the task\'s data sets, as in "cats/*.jpg".');
    case "everyNode":
      if (value === true) return { kind: "nodes" };
      throw refused("array.everyNode must be true or false.");
  }
}

/** Refuses an array that is too large before anything is stored. */
function counted(items: InlineItems): InlineItems {
  inlineItems(items);
  return items;
}

function parseRange(text: string): InlineItems {
  const padding = paddingMistake(text);
  if (padding !== undefined) throw refused(`array.range ${padding}.`);
  return { kind: "range", ranges: parseRanges(text) };
}

function parseAxes(matrix: unknown, environment: Environment): readonly Axis[] {
  if (!isTable(matrix) || Object.keys(matrix).length === 0) {
    throw refused('array.matrix must map variables to their values, such as {"LR": [0.1, 0.01]}.');
  }
  return Object.entries(matrix).map(([name, values]) => {
    if (!isVariableName(name)) {
      const close = variableNameOf(name);
      const advice = close === "" ? nameAdvice : `write ${quoted(close)}`;
      throw refused(`${quoted(name)} in array.matrix is not a valid variable name; ${advice}.`);
    }
    if (name.startsWith("BLANKET_")) {
      throw refused(`array.matrix sets ${name}, but the prefix BLANKET_ is reserved; rename it.`);
    }
    if (Object.hasOwn(environment, name)) {
      throw refused(`both array.matrix and environment set ${name}; remove it from one of them.`);
    }
    return { name, values: parseValues(`array.matrix.${name}`, values) };
  });
}

function parseValues(place: string, values: unknown): readonly string[] {
  if (!Array.isArray(values)) throw refused(`${place} must be an array, such as ["a", "b"].`);
  return values.map((value: unknown, index) => {
    const scalar = scalarText(value);
    if (scalar.kind === "refused") throw refused(`${place}[${index}] ${scalar.why}.`);
    if (!exceedsBytes(scalar.text, limits.itemBytesMax)) return scalar.text;
    throw refused(
      `${place}[${index}] is longer than ${limits.itemBytesMax} bytes; upload it as a file.`,
    );
  });
}

function quoted(text: string): string {
  return JSON.stringify(text.slice(0, 80));
}

function refused(sentence: string) {
  return invalid("array", sentence);
}
