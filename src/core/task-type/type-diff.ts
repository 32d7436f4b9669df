import { diffArrays } from "diff";

import { isTable } from "../input/is-table.ts";
import type { FileReference } from "../spec/file-reference.ts";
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

function linesOf(value: unknown): string[] {
  return typeof value === "string" ? value.replace(/\n$/, "").split("\n") : [];
}

/** The search takes quadratic time, on the node's event loop. */
const changedLinesMax = 200;

/** Shows the lines that differ, or both texts whole if there are too many. */
function diffLines(before: string[], after: string[]): readonly string[] {
  const changes = diffArrays(before, after, { maxEditLength: changedLinesMax }) ?? [
    { value: before, added: false, removed: true },
    { value: after, added: true, removed: false },
  ];
  return changes
    .filter(({ added, removed }) => added || removed)
    .flatMap(({ value, added }) => value.map((line) => `${added ? "+" : "-"}   ${line}`));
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
