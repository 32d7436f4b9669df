// The requests of a store plug-in, with their answers checked.
// @see docs/plugins-reference.md#store-plug-ins

import { isTable } from "../../core/input/is-table.ts";
import { shown, type Params } from "../session.ts";

/** Returns the result. @throws if the plug-in answers with an error, or does not answer */
export type Call = (method: string, params?: Params) => Promise<unknown>;

export type Row = readonly [key: Uint8Array, value: Uint8Array];
/** A null value deletes the key. */
export type Change = readonly [key: Uint8Array, value: Uint8Array | null];

/** From `start` (inclusive) to `end` (exclusive, or null for no end). */
export interface Range {
  readonly start: Uint8Array;
  readonly end: Uint8Array | null;
}

/** A plug-in may stop after this many bytes, which keeps an answer below the limit of a message. */
const pageBytes = 1024 * 1024;
const pageRowsMax = 1_000;

/** Returns false if another process holds the database. */
export async function lock(call: Call): Promise<boolean> {
  const result = await call("open");
  if (isTable(result) && typeof result["busy"] === "boolean") return !result["busy"];
  throw new Error(`answered open with ${shown(result)}, not a map with the boolean busy`);
}

export async function getValues(
  call: Call,
  keys: readonly Uint8Array[],
): Promise<(Uint8Array | undefined)[]> {
  const values: (Uint8Array | undefined)[] = [];
  while (values.length < keys.length) {
    const asked = keys.slice(values.length, values.length + pageRowsMax);
    const result = await call("get", { keys: asked, max_bytes: pageBytes });
    const isValid = isListOf(result, isValue) && result.length > 0 && result.length <= asked.length;
    if (!isValid) {
      const expected = `1 to ${asked.length} values that are binary or nil`;
      throw new Error(`answered get with something other than ${expected}`);
    }
    values.push(...result.map((value) => value ?? undefined));
  }
  return values;
}

/** The first rows of the range. Only an empty page means that the range has no more. */
export async function scanPage(call: Call, range: Range, size: number): Promise<readonly Row[]> {
  const limit = Math.min(size, pageRowsMax);
  const rows = await call("scan", { ...range, limit, max_bytes: pageBytes });
  if (!isListOf(rows, isRow) || rows.length > limit) {
    throw new Error(`answered scan with something other than up to ${limit} binary [key, value]`);
  }
  let { start } = range;
  for (const [key] of rows) {
    if (!isWithin({ ...range, start }, key)) {
      throw new Error("answered scan with a key that is out of byte order or outside the range");
    }
    start = keyAfter(key);
  }
  return rows;
}

export function isWithin({ start, end }: Range, key: Uint8Array): boolean {
  return Buffer.compare(start, key) <= 0 && (end === null || Buffer.compare(key, end) < 0);
}

/** The smallest key that is greater. */
export function keyAfter(key: Uint8Array): Uint8Array {
  return Buffer.concat([key, Buffer.of(0)]);
}

function isListOf<T>(value: unknown, isItem: (item: unknown) => item is T): value is readonly T[] {
  return Array.isArray(value) && value.every(isItem);
}

function isValue(value: unknown): value is Uint8Array | null {
  return value === null || value instanceof Uint8Array;
}

function isRow(row: unknown): row is Row {
  return Array.isArray(row) && row.length === 2 && row.every((it) => it instanceof Uint8Array);
}
