import { orUndefined } from "../errors.ts";
import { limits } from "../limits.ts";
import { itemsWithUtf16Mark } from "../older-data/unmarked-utf16.ts";
import type { ItemFormat } from "../spec/array.ts";
import { numbered, plainItem } from "./inline-items.ts";
import { readTable } from "./item-table.ts";
import {
  assertItemFits,
  createOffsets,
  decodeItemText,
  isBlank,
  terminatorOf,
  type ItemText,
  type Offsets,
} from "./item-text.ts";
import type { Items } from "./items.ts";

export function formatOfPath(path: string): ItemFormat {
  return /\.[ct]sv$/i.test(path) ? "table" : "lines";
}

/** The path may have placeholders. */
export function mayBeTable(path: string): boolean {
  return formatOfPath(path) === "table" || path.endsWith("}}");
}

/**
 * Reads and validates a whole file of items. `fileName` is only used in errors.
 * @throws FIELD_INVALID
 */
export function readItemFile(bytes: Uint8Array, format: ItemFormat, fileName: string): Items {
  return itemsIn(decodeItemText(bytes, fileName), format);
}

/**
 * Reads a file that the cluster already holds. Every node must find the same items in it, so this
 * accepts all that the previous release does.
 * @throws FIELD_INVALID
 */
export function readStoredItems(bytes: Uint8Array, format: ItemFormat, fileName: string): Items {
  // UTF-32 starts with the mark of UTF-16 and a NUL.
  const forbiddenNul = bytes[0] === 0xff ? /^\0/ : /(?!)/;
  return itemsIn(decodeItemText(itemsWithUtf16Mark(bytes), fileName, forbiddenNul), format);
}

function itemsIn(source: ItemText, format: ItemFormat): Items {
  if (format === "table") return readTable(source);
  const { starts, lineFrom } = readLines(source);
  return numbered(starts.count, (position) => plainItem(lineFrom(starts.at(position))));
}

/**
 * Skips blank lines. Other lines keep their spaces, because a file name may start or end in one.
 */
function readLines(source: ItemText): { starts: Offsets; lineFrom: (start: number) => string } {
  const { text } = source;
  const terminator = terminatorOf(text);
  function endOf(start: number): number {
    const end = text.indexOf(terminator, start);
    return end === -1 ? text.length : end;
  }
  function withoutReturn(end: number): number {
    return terminator === "\n" && text.charCodeAt(end - 1) === 0x0d ? end - 1 : end;
  }
  const starts = createOffsets();
  for (let start = 0; start < text.length;) {
    const end = endOf(start);
    if (!isBlank(text, start, end)) {
      assertItemFits(source, start, withoutReturn(end));
      starts.push(start);
    }
    start = end + 1;
  }
  return { starts, lineFrom: (start) => text.slice(start, withoutReturn(endOf(start))) };
}

export interface Checksum {
  readonly sha256: string;
  readonly path: string;
}

/** A leading backslash says that the path has escapes. `*` marks binary mode. */
const checksumPattern = /^(\\?)([0-9a-f]{64}) [ *](.+)$/is;

const escapes: Readonly<Record<string, string>> = { "\\\\": "\\", "\\n": "\n", "\\r": "\r" };

/**
 * Reads the output of `sha256sum`. The caller must check that the paths are safe.
 * @throws FIELD_INVALID
 */
export function readChecksums(bytes: Uint8Array, fileName: string): readonly Checksum[] {
  const source = decodeItemText(bytes, fileName);
  const { starts, lineFrom } = readLines(source);
  if (starts.count > limits.uploadedItemsMax) {
    throw source.errorAt(
      starts.at(limits.uploadedItemsMax),
      `is over the limit: an array can upload ${limits.uploadedItemsMax} files, not ${starts.count}; split it.`,
    );
  }
  return Array.from({ length: starts.count }, (_unused, position) => {
    const start = starts.at(position);
    const [, escaped, sha256, written = ""] = checksumPattern.exec(lineFrom(start)) ?? [];
    if (sha256 === undefined) {
      throw source.errorAt(
        start,
        "is not in the format of sha256sum: write 64 hexadecimal digits, two spaces and a path.",
      );
    }
    function unescape(escape: string): string {
      const character = escapes[escape];
      if (character !== undefined) return character;
      throw source.errorAt(start, "has an unknown escape: write a backslash in a path as \\\\.");
    }
    const path = escaped === "" ? written : written.replaceAll(/\\.?/gs, unescape);
    return { sha256: sha256.toLowerCase(), path };
  });
}

/** Whether the lines together are one JSON array. A file with an array on each line is a list. */
export function isJsonArray(items: Items): boolean {
  if (items.count === 0 || !/^\s*\[\s*(?:$|["{[\]\d-])/.test(items.at(0).text)) return false;
  if (!/]\s*$/.test(items.at(items.count - 1).text)) return false;
  const lines = Array.from({ length: items.count }, (_unused, at) => items.at(at).text);
  return Array.isArray(orUndefined(() => JSON.parse(lines.join("\n")) as unknown));
}
