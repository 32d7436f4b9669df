import { Readable } from "node:stream";

import * as fc from "fast-check";
import { expect, test } from "vitest";

import { limits } from "../../src/core/limits.ts";
import { searchLog } from "../../src/core/log/search.ts";
import { decodeFindings, encodeFindings } from "../../src/engine/files/search-log.ts";

const context = limits.logExcerptCharacters;
const words = ["a", "A", ".*", "é", "🐸", "\0", "\r", "\ufeff"];
const piece = fc.constantFrom(...words, "\n", "x".repeat(context - 1), [0xff], [0xf0, 0x9f]);

function chunksOf(bytes: Buffer, size: number) {
  const length = Math.ceil(bytes.length / size);
  return Readable.from(Array.from({ length }, (_, n) => bytes.subarray(n * size, (n + 1) * size)));
}

test("a search finds the lines of the whole text, however log and findings are split", async () =>
  await fc.assert(
    fc.property(
      fc.array(piece, { maxLength: 30, size: "max" }),
      fc.string({ unit: fc.constantFrom(...words), minLength: 1, maxLength: 2 }),
      fc.constantFrom(3, 17, 1_000, 65_536),
      async (pieces, text, size) => {
        const log = Buffer.concat(pieces.map((one) => Buffer.from(one)));
        const expected = log
          .toString()
          .split("\n")
          .flatMap((line, index) => {
            const at = line.indexOf(text);
            const part = line.slice(Math.max(0, at - context), at + text.length + context);
            return at < 0
              ? []
              : { line: index + 1, text: part.toWellFormed(), isExcerpt: part !== line };
          });
        const parts = chunksOf(log, size).map((bytes) => ({ kind: "bytes", bytes }));
        const sent = await Array.fromAsync(encodeFindings(searchLog(parts, "stdout", text)));
        const found = await Array.fromAsync(decodeFindings(chunksOf(Buffer.concat(sent), size)));
        expect(found.flat()).toMatchObject(expected);
      },
    ),
  ));

test("no match spans a gap", async () => {
  const [before, after] = ["ab a", "b"].map((text) => ({
    kind: "bytes",
    bytes: Buffer.from(text),
  }));
  const gap = { kind: "cut", stream: "stdout", sizeBytes: 9 };
  const found = await Array.fromAsync(
    searchLog(Readable.from([before, gap, after]), "stdout", "ab"),
  );
  expect(found.flat()).toMatchObject([{ text: "ab a" }, gap]);
});
