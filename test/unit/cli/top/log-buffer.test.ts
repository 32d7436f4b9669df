/**
 * Goal: a task's output keeps its colours and progress lines, and can do nothing else to the
 * terminal. Method: write bytes in chunks, and read what would be drawn.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { createLogBuffer, logLinesMax } from "../../../../src/cli/top/log-buffer.ts";
import { textOf, toAnsi, widthOf, wrap } from "../../../../src/cli/top/styled.ts";

function linesOf(...chunks: readonly (string | Uint8Array)[]) {
  const buffer = createLogBuffer();
  for (const chunk of chunks) buffer.write("stdout", Buffer.from(chunk));
  return buffer.lines();
}

const drawn = (text: string, hasColour = true) =>
  linesOf(text).map((line) => toAnsi(line, hasColour).replaceAll("\x1b", "^"));

test.each([
  ["\x1b[1;31ma\nb\x1b[mc", ["^[1;31ma^[0m", "^[1;31mb^[0mc"]],
  ["\x1b[01;38;5;1;48;2;0;1;2ma\x1b[22;39mb", ["^[1;38;5;1;48;2;0;1;2ma^[0m^[48;2;0;1;2mb^[0m"]],
  ["\x1b[38:2::9:8:7ma\x1b[;32mb", ["^[38;2;9;8;7ma^[0m^[32mb^[0m"]],
  ["\x1b[5;8mvisible", ["visible"]],
  ["a\x1b[2J\x1b[H\x1b[?1049l\x1bc\x1b(0\x07\x1b[6n\x1b[>4;2mb", ["ab"]],
  ["\x1b]52;c;ZXZpbA==\x07a\x1b]8;;http://x\x1b\\b\x1bPq\x1b\\", ["ab"]],
  ["\x1b]0;never ends\nnext", ["", "next"]],
  ["10%\r20%\r", ["20%"]],
  ["long line\r\x1b[Kok\r\ndone\x1b[1Gspin|\b/", ["ok", "spin/"]],
  ["日\tb", ["日      b"]],
])("%j is drawn as %j", (text, lines) => {
  expect(drawn(text)).toEqual(lines);
});

test("without colour, only attributes remain", () => {
  expect(drawn("\x1b[1;31;42ma", false)).toEqual(["^[1ma^[0m"]);
});

test("each stream has its own unfinished line", () => {
  const buffer = createLogBuffer();
  buffer.write("stderr", Buffer.from("10%"));
  buffer.write("stdout", Buffer.from("done\n"));
  buffer.write("stderr", Buffer.from("\r20%"));
  expect(buffer.lines().map(textOf)).toEqual(["done", "20%"]);
});

test("memory is bounded", () => {
  expect(linesOf("a\n".repeat(5 * logLinesMax))).toHaveLength(logLinesMax);
  expect(Math.max(...linesOf("a".repeat(100_000)).map(widthOf))).toBeLessThan(2_000);
});

test("any output is harmless, fits when wrapped, and does not depend on its chunks", async () => {
  const pieces = "\x1b [ ] P \\ 31 ; m K \x07 \r \n \t \b \x9b \u202e 日 🚀 a".split(" ");
  const outputs = fc.array(fc.constantFrom(...pieces), { maxLength: 60, size: "max" });
  const property = fc.property(outputs, fc.nat(), (parts, at) => {
    const bytes = Buffer.from(parts.join(""));
    const cut = at % (bytes.length + 1);
    const lines = linesOf(bytes.subarray(0, cut), bytes.subarray(cut));
    expect(lines.map(textOf)).toEqual(linesOf(bytes).map(textOf));
    expect(lines.map(textOf).join("")).not.toMatch(/[\p{Cc}\u202e]/u);
    expect(lines.flatMap((line) => wrap(line, 5)).filter((line) => widthOf(line) > 5)).toEqual([]);
  });
  await fc.assert(property, { seed: 7, numRuns: 1_000 });
});
