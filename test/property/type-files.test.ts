/**
 * Goal: whatever stands in a task type's file, it is a type or its problems say what is wrong, and
 * where: no file can throw, and so hide the others.
 * Method: the shipped files with pieces of TOML, of other files and of nothing put anywhere.
 */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { loadType } from "../../src/config/task-type/load-type.ts";

const runs = Number(process.env["BLANKET_RUNS"] ?? 1_000);
const directory = join(import.meta.dirname, "../../task-types");
const shipped = globSync("**/*.toml", { cwd: directory })
  .toSorted()
  .map((name) => readFileSync(join(directory, name)));

const pieces = [
  "[",
  "]",
  "[[",
  "=",
  "'",
  '"',
  '"""',
  "\n",
  "#",
  "{",
  "}",
  ",",
  ".",
  "\\",
  "\0",
  "\uFEFF",
  "= 1\n",
  "= []\n",
  "= {}\n",
  "= nan\n",
  "[environment]\n",
  "[[environment.default]]\n",
  'timeout = "1h"\n',
  "timeout = 1e400\n",
  "[retry]\nattempts = -1\n",
  "__proto__ = 1\n",
  "command = '{{.A | raw}}'\n",
  "'' = ''\n",
  "2026-12-18T08:00:00Z",
];

const anyEdit = fc.record({
  at: fc.double({ min: 0, max: 1, noNaN: true }),
  cut: fc.nat(40),
  put: fc.oneof(
    fc.constantFrom(...pieces).map((text) => Buffer.from(text)),
    fc.uint8Array(),
  ),
});

describe("the file of a task type", () => {
  it("is a type, or says what is wrong with it", async () => {
    let types = 0;
    let faulty = 0;
    await fc.assert(
      fc.property(
        fc.constantFrom(...shipped),
        fc.array(anyEdit, { maxLength: 4 }),
        (file, edits) => {
          const bytes = edits.reduce((before, { at, cut, put }) => {
            const start = Math.floor(at * before.length);
            return Buffer.concat([before.subarray(0, start), put, before.subarray(start + cut)]);
          }, file);
          const { problems } = loadType("any", bytes);
          if (problems.length === 0) types += 1;
          else faulty += 1;
          for (const { message } of problems) expect(message).toMatch(/\S/);
        },
      ),
      { numRuns: runs },
    );
    expect(Math.min(types, faulty)).toBeGreaterThan(runs / 50);
  });
});
