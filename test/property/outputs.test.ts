/**
 * Goal: result files and output globs are read as documented, whatever their text.
 * Method: generated input, compared with what was written and with Node's glob matcher.
 */
import { matchesGlob } from "node:path";

import { array, assert, constantFrom, nat, property, string, tuple } from "fast-check";
import { expect, it } from "vitest";

import { nameMatcher } from "../../src/core/input/glob.ts";
import { outputPatternProblem } from "../../src/core/input/output-patterns.ts";
import { parseResult, readResultFile } from "../../src/core/output/result.ts";

const joined = (minLength: number, ...pieces: string[]) =>
  array(constantFrom(...pieces), { minLength, maxLength: 6 }).map((all) => all.join(""));

it("a result has the last value of each name, with any line ends and blank lines", async () => {
  const name = constantFrom("A", "b_1", "constructor");
  const pairs = array(tuple(name, joined(0, "=", " ", "é", "'", "#", "x")));
  await assert(
    property(pairs, constantFrom("\n", "\r\n", "\n \n"), (all, end) => {
      const text = all.map((pair) => pair.join("=")).join(end);
      expect(parseResult(text)).toStrictEqual({ kind: "result", result: Object.fromEntries(all) });
    }),
  );
});

it("a malformed line is named by its number", async () => {
  const bad = constantFrom("word", "=x", "1A=x", "A B=x", "__proto__=x", "A=\0");
  await assert(
    property(nat(20), bad, string(), (before, line, rest) => {
      const reading = parseResult(`${"A=1\n".repeat(before)}${line}\n${rest}`);
      expect(reading).toMatchObject({ reason: expect.stringContaining(`line ${before + 1} `) });
    }),
  );
});

it("a result that had a secret is still refused once it is masked", async () => {
  const read = (text) =>
    readResultFile(Buffer.from(text), (all) => all.replaceAll("hunter2", "***"));
  const lines = joined(0, "A=1\n", "B=hunter2\n", "\n");
  await assert(
    property(lines, lines, (before, after) => {
      const { masked } = read(`${before}C=hunter2\n${after}`);
      expect(masked).not.toContain("hunter2");
      expect(read(masked).kind).toBe("problem");
    }),
  );
});

it("a glob matches the names that Node's does", async () => {
  const glob = joined(1, "a", "b", ".c", "*", "?", "[ab]", "[!a]", "[a-c]");
  await assert(
    property(glob, joined(1, "a", "b", "c", ".c"), (pattern, name) => {
      expect(nameMatcher(pattern)(name)).toBe(matchesGlob(name, pattern));
    }),
  );
});

it("no glob takes exponential time or leaves the directory", () => {
  expect(nameMatcher(`${"*a".repeat(100)}b`)("a".repeat(255))).toBe(false);
  for (const pattern of ["{a,b}".repeat(100), "{..,a}/x", "/x", " "]) {
    expect(outputPatternProblem(pattern)).toBeDefined();
  }
});
