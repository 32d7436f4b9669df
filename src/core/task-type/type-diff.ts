import { isTable } from "../input/is-table.ts";
import type { FileReference } from "../task/file-reference.ts";
import { maskTypeDocument } from "./mask.ts";

type Table = Readonly<Record<string, unknown>>;

export interface TypeContent {
  readonly document: Table;
  readonly includes: readonly FileReference[];
}

/**
 * Compares two versions of a type key by key, not line by line, so that values which look secret
 * can be masked. Returns nothing if only comments or formatting differ.
 */
export function diffTypes(before: TypeContent, after: TypeContent): readonly string[] {
  return [...diffKeys(before.document, after.document), ...diffFiles(before, after)];
}

function diffKeys(before: Table, after: Table): readonly string[] {
  const [old, next] = [valuesOf(before), valuesOf(after)];
  return [...new Set([...old.keys(), ...next.keys()])].flatMap((key) => {
    const [from, to] = [old.get(key), next.get(key)];
    if (from?.exact === to?.exact) return [];
    if (isMultiline(from?.shown) || isMultiline(to?.shown)) {
      return [`~ ${key}`, ...diffLines(linesOf(from?.shown), linesOf(to?.shown))];
    }
    return [
      ...(from === undefined ? [] : [`- ${key} = ${JSON.stringify(from.shown)}`]),
      ...(to === undefined ? [] : [`+ ${key} = ${JSON.stringify(to.shown)}`]),
    ];
  });
}

interface Value {
  readonly exact: string;
  readonly shown: unknown;
}

/** Maps each key's path to its value. A table in an array goes by its name, if it has one. */
function valuesOf(document: Table): ReadonlyMap<string, Value> {
  const values = new Map<string, Value>();
  function visit(path: string, value: unknown, shown: unknown): void {
    if (isTable(value) && isTable(shown) && (path === "" || Object.keys(value).length > 0)) {
      for (const [key, child] of Object.entries(value)) {
        visit(path === "" ? key : `${path}.${key}`, child, shown[key]);
      }
    } else if (Array.isArray(value) && Array.isArray(shown) && value.some(isTable)) {
      for (const [index, item] of value.entries()) {
        const { name = index, ...rest } = item as Table;
        visit(`${path}[${String(name)}]`, rest, withoutName(shown[index] as Table));
      }
    } else values.set(path, { exact: JSON.stringify(value), shown });
  }
  visit("", document, maskTypeDocument(document));
  return values;
}

function withoutName({ name: _name, ...rest }: Table): Table {
  return rest;
}

function isMultiline(value: unknown): boolean {
  return typeof value === "string" && value.includes("\n");
}

function linesOf(value: unknown): readonly string[] {
  return typeof value === "string" ? value.replace(/\n$/, "").split("\n") : [];
}

/** Shows everything between the first and the last line that differ. */
function diffLines(before: readonly string[], after: readonly string[]): readonly string[] {
  const shorter = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shorter && before[head] === after[head]) head += 1;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail += 1;
  return [
    ...before.slice(head, before.length - tail).map((line) => `-   ${line}`),
    ...after.slice(head, after.length - tail).map((line) => `+   ${line}`),
  ];
}

function diffFiles(before: TypeContent, after: TypeContent): readonly string[] {
  const [old, next] = [filesOf(before), filesOf(after)];
  return [...new Set([...old.keys(), ...next.keys()])].flatMap((label) => {
    if (old.get(label) === next.get(label)) return [];
    if (!next.has(label)) return [`- ${label}`];
    return [`${old.has(label) ? "~" : "+"} ${label}`];
  });
}

function filesOf({ includes }: TypeContent): ReadonlyMap<string, string> {
  const byLabel = Map.groupBy(includes, ({ path, unpack }) =>
    unpack ? `included files in ${path}/` : `included file ${path}`,
  );
  return new Map(
    [...byLabel].map(([label, parts]) => [label, JSON.stringify(parts.map(identity))]),
  );
}

function identity({ sha256, executable }: FileReference): unknown {
  return [sha256, executable];
}
