/**
 * Goal: the node finds the lines in which the log page shows a text, and skips only what the page
 * does not show.
 * Method: random terminal output in random chunks, compared with the page's own `print`.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { limits } from "../../src/core/limits.ts";
import { findPlaces, mergePlaces } from "../../src/core/log/places.ts";
import { overwrittenRanges, shownPattern } from "../../src/core/log/shown.ts";
import { print } from "../../src/web/pages/task/log/ansi.ts";

const words = ["a", "A", "m", "é", "É", "🐸", ".*"];
const escapes = ["\r", "\x1b[31m", "\x1b[1G", "\x1b]0;a\x07", "\x1b]", "\x1b[", "\0"];
const pieces = [...words, ...escapes, "\n", [0xff], [0xf0, 0x9f]];

function logOf(...choices) {
  const parts = fc.array(fc.constantFrom(...choices), { maxLength: 40, size: "max" });
  return parts.map((all) => Buffer.concat(all.map((one) => Buffer.from(one))));
}

function partsOf(log: Buffer, size: number) {
  return Array.from({ length: Math.ceil(log.length / size) }, (_, n) => ({
    kind: "bytes",
    bytes: log.subarray(n * size, (n + 1) * size),
  }));
}

async function find(parts, text: string, around = 0, stream = "stdout") {
  return (await Array.fromAsync(findPlaces(parts, stream, text, around))).flat()[0];
}

function shownLines(log: Buffer) {
  const lines = [];
  for (let from = 0; from < log.length;) {
    const to = log.indexOf("\n", from) + 1 || log.length;
    lines.push({
      from,
      to,
      text: print(log.toString("utf8", from, to).replace("\n", ""), "").text,
    });
    from = to;
  }
  return lines;
}

test("the places are the lines that show the text", async () =>
  await fc.assert(
    fc.property(
      logOf(...pieces),
      fc.string({ unit: fc.constantFrom(...words), minLength: 1, maxLength: 2 }),
      fc.constantFrom(1, 7, 65_536),
      async (log, wanted, size) => {
        const expected = shownLines(log)
          .filter(({ text }) => shownPattern(wanted).test(text))
          .map(({ from, to }) => ({ stream: "stdout", from, to }));
        expect((await find(partsOf(log, size), wanted)).places).toEqual(expected);
      },
    ),
  ));

test("a log shows the same without its overwritten ranges", () =>
  fc.assert(
    fc.property(logOf(...pieces, "\r", "=".repeat(700)), (log) => {
      const edges = [0, ...[...overwrittenRanges(log)].flat(), log.length];
      const kept = edges.flatMap((at, n) => (n % 2 === 0 ? [log.subarray(at, edges[n + 1])] : []));
      const texts = (bytes: Buffer) => shownLines(bytes).map(({ text }) => text);
      expect(texts(Buffer.concat(kept))).toEqual(texts(log));
    }),
  ));

test("the places of two streams are a run of the matches in the order of the log", async () =>
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.nat(150), fc.nat(150)), { minLength: 1, maxLength: 5 }),
      fc.nat(),
      async (bursts, choice) => {
        const sizes = { stdout: 0, stderr: 0 };
        const positions = [];
        const order = bursts.map(([stdout, stderr]) => {
          for (const [stream, count] of Object.entries({ stdout, stderr })) {
            for (let n = 0; n < count; n += 1, sizes[stream] += 2) positions.push({ ...sizes });
          }
          return { ...sizes };
        });
        const index = choice % (positions.length + 1);
        const around = positions[index] ?? sizes;
        const ofStreams = await Promise.all(
          Object.entries(sizes).map(([stream, size]) =>
            find(partsOf(Buffer.alloc(size, "a\n"), 64), "a", around[stream], stream),
          ),
        );
        const { total, skipped, places } = mergePlaces(ofStreams, around, order, sizes);
        const count = limits.logPlacesEachWay;
        expect([total, skipped]).toEqual([positions.length, Math.max(0, index - count)]);
        expect(places.map(({ position }) => position)).toEqual(
          positions.slice(skipped, index + count),
        );
      },
    ),
  ));

test("a cut ends a line, and keeps the offsets", async () => {
  const gap = { kind: "cut", stream: "stdout", sizeBytes: 9 };
  const parts = [...partsOf(Buffer.from("ab\na"), 9), gap, ...partsOf(Buffer.from("b\nab"), 9)];
  expect((await find(parts, "ab")).places).toMatchObject([{ from: 0 }, { from: 15, to: 17 }]);
});

test("a line that never ends has each match once, unless it was overwritten", async () => {
  const { logChunkBytes: size } = limits;
  for (const at of [0, size - 2, 2 * size - 2, 2 * size - 100, 4 * size]) {
    const log = Buffer.alloc(5 * size, "x").fill("frog", at, at + 4);
    expect((await find(partsOf(log, size), "frog")).total).toBe(1);
  }
  const progress = partsOf(Buffer.from(`${"\rworking".repeat(50_000)}\rdone`), size);
  expect((await find(progress, "working")).total).toBe(0);
  expect((await find(progress, "done")).total).toBe(1);
});
