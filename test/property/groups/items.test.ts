/**
 * Goal: an array has exactly the items that were written, and any other file is refused cleanly.
 * Method: fast-check writes items as shells and spreadsheets do, and reads them back.
 */
import * as fc from "fast-check";
import { expect, it } from "vitest";

import { BlanketError } from "../../../src/core/errors.ts";
import { inlineItems, parseRanges } from "../../../src/core/group/inline-items.ts";
import { readChecksums, readItemFile } from "../../../src/core/group/item-file.ts";
import type { Item, Items } from "../../../src/core/group/items.ts";

const runs = { numRuns: Number(process.env["BLANKET_RUNS"] ?? 300) };

const textOf = (...units: string[]) => fc.string({ unit: fc.constantFrom(...units), maxLength: 6 });
const plain = ["a", "é", "😀", " ", ",", ";", "\t", '"', "\\", "n"];
const anyText = textOf(...plain, "\n", "\r");
const anyEncoding = fc.constantFrom<(text: string) => Buffer>(
  (text) => Buffer.from(text),
  (text) => Buffer.from(`\uFEFF${text}`),
  (text) => Buffer.from(`\uFEFF${text}`, "utf16le"),
);
const anyNewline = fc.constantFrom("\n", "\r\n", "\r");

function all(items: Items): readonly Item[] {
  return Array.from({ length: items.count }, (_unused, position) => items.at(position));
}

it("reads back lines", async () => {
  const anyLines = fc.array(textOf(...plain));
  await fc.assert(
    fc.property(anyLines, anyNewline, anyEncoding, (lines, newline, encode) => {
      const items = all(readItemFile(encode(lines.join(newline)), "lines", "f"));
      expect(items.map(({ text }) => text)).toEqual(lines.filter((line) => line.trim() !== ""));
    }),
    runs,
  );
});

it("reads back tables", async () => {
  const anyRows = fc.array(fc.tuple(anyText, anyText));
  const anySeparator = fc.constantFrom(",", ";", "\t");
  await fc.assert(
    fc.property(anyRows, anySeparator, anyNewline, anyEncoding, (given, mark, newline, encode) => {
      const rows = given.filter((row) => row.join("").trim() !== "");
      const cell = (text: string) =>
        text.includes(mark) || /["\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
      const lines = [["A", "B"], ...rows].map((row) => row.map(cell).join(mark));
      const items = all(readItemFile(encode(lines.join(newline)), "table", "f"));
      expect(items).toEqual(rows.map(([A, B]) => ({ text: A, variables: { A, B } })));
    }),
    runs,
  );
});

it("reads back checksums", async () => {
  const sha256 = "0f".repeat(32);
  await fc.assert(
    fc.property(fc.array(anyText.filter((path) => path !== "")), (paths) => {
      const lines = paths.map((path) => {
        const escaped = path
          .replaceAll("\\", "\\\\")
          .replaceAll("\n", "\\n")
          .replaceAll("\r", "\\r");
        return `${escaped === path ? "" : "\\"}${sha256}  ${escaped}\n`;
      });
      const sums = readChecksums(Buffer.from(lines.join("")), "f");
      expect(sums).toEqual(paths.map((path) => ({ sha256, path })));
    }),
    runs,
  );
});

it("refuses a file at once, or can build all of its items", async () => {
  const pieces = fc.array(fc.oneof(anyText, fc.constantFrom("a,b\n", "sep=", "\0", '""')));
  const anyBytes = fc.oneof(
    fc.uint8Array(),
    pieces.map((texts) => Buffer.from(texts.join(""))),
  );
  await fc.assert(
    fc.property(anyBytes, fc.constantFrom("lines", "table"), (bytes, format) => {
      let items: Items;
      try {
        items = readItemFile(bytes, format, "f");
      } catch (error) {
        if (error instanceof BlanketError && /^(?:line \d+ of f |f .*UTF-8)/.test(error.message))
          return;
        throw error;
      }
      expect(all(items).filter(({ text }) => text.includes("\0"))).toEqual([]);
    }),
    runs,
  );
});

it("counts through ranges in ascending order", async () => {
  const anyRange = fc.tuple(fc.nat(20), fc.integer({ min: 1, max: 7 }));
  await fc.assert(
    fc.property(fc.array(anyRange, { minLength: 1 }), (ranges) => {
      const parts = ranges.map(([span, step], n) => `${n * 21}-${n * 21 + span}:${step}`);
      const numbers = ranges.flatMap(([span, step], n) =>
        Array.from({ length: Math.floor(span / step) + 1 }, (_unused, k) => n * 21 + k * step),
      );
      const items = inlineItems({ kind: "range", ranges: parseRanges(parts.toReversed().join()) });
      expect(all(items).map(({ text }) => Number(text))).toEqual(numbers);
    }),
    runs,
  );
});

it("has each combination of a matrix once", async () => {
  const anyValues = fc.uniqueArray(anyText, { minLength: 1, maxLength: 3 });
  await fc.assert(
    fc.property(fc.array(anyValues, { minLength: 1, maxLength: 4 }), (lists) => {
      const axes = lists.map((values, n) => ({ name: `V${n}`, values }));
      const items = all(inlineItems({ kind: "matrix", axes }));
      const expected = lists.reduce<string[][]>(
        (rows, values) => rows.flatMap((row) => values.map((value) => row.concat(value))),
        [[]],
      );
      expect(items.map(({ variables }) => Object.values(variables))).toEqual(expected);
    }),
    runs,
  );
});
