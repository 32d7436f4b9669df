/**
 * Goal: a dotenv file gives the values that were written, or an error with the line.
 * Method: random variables in every accepted spelling, and lines that have no single meaning.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { parseEnvFile } from "../../src/cli/flags/env-file.ts";

const parse = (text: string, encoding: BufferEncoding = "utf8") =>
  parseEnvFile(Buffer.from(text, encoding), "a.env");

const text = fc.string({ unit: fc.constantFrom(..."an1é= \t\n#$'\"\\`".split(""), "${A}", "B=") });
const spelled = fc.oneof(
  fc
    .stringMatching(/^(?:[a=#$\\][a=#$'"\\]*(?: a)?)?$/)
    .filter((value) => !/^\$'|="/.test(value))
    .map((value) => [value, value]),
  text.map((each) => each.replaceAll("'", "")).map((value) => [value, `'${value}'`]),
  text.map((value) => [value, `"${value.replaceAll(/["\\$]/g, "\\$&")}"`]),
  text.map((value) => [value, JSON.stringify(value).replaceAll(/\\./g, withTab)]),
);
const entry = fc.record({
  before: fc.constantFrom("", "  ", "export ", "\n", "# it's A=\"\n"),
  name: fc.constantFrom("A", "b_2", "export", "constructor"),
  equals: fc.constantFrom("=", " ="),
  spelled,
  after: fc.constantFrom("", " \t", ' # a "note"'),
});

function withTab(escape: string): string {
  return escape === "\\t" ? "\t" : escape;
}

test("every spelling gives the value back", async () => {
  const ending = fc.constantFrom("\n", "\r\n", "\r");
  const saved = fc.constantFrom(["", "utf8"], ["\uFEFF", "utf8"], ["\uFEFF", "utf16le"]);
  await fc.assert(
    fc.property(fc.array(entry), ending, saved, (entries, end, [mark, encoding]) => {
      const lines = entries.map((e) => e.before + e.name + e.equals + e.spelled[1] + e.after);
      expect(parse(mark + lines.join("\n").replaceAll("\n", end), encoding)).toEqual(
        Object.fromEntries(entries.map((e) => [e.name, e.spelled[0]])),
      );
    }),
  );
});

test("any text is read, or refused with a line", async () => {
  await fc.assert(
    fc.property(text, (value) => {
      try {
        parse(`A=${value}`);
      } catch (error) {
        expect(error.message).toMatch(/^line \d+ of a\.env /);
      }
    }),
  );
});

// docker/cli#1401 and #5057, docker/compose#9938, and huggingface/huggingface_hub#4842.
test.each([
  ["\uFEFFB=1\n\uFEFFA=2", "2"],
  ['A="\n[a b]\nk=v\n"', "\n[a b]\nk=v\n"],
  ['A="x#\\"" # note', 'x#"'],
  ["A= # note", ""],
  ["A=O'Brien # it's a name", "O'Brien"],
  ['A=-x "y" # a "note"', '-x "y"'],
  ["A=C:\\data\\\nB=1", "C:\\data\\"],
])("%j gives %j", (lines, value) => {
  expect(parse(lines)["A"]).toBe(value);
});

test.each([
  "hunter2",
  "B: hunter2",
  "hunter2-b=1",
  "__proto__=hunter2",
  'B="hunter2',
  'B="hunter2\nC="x"',
  "B='hunter2'x",
  'B="hunter2\\d"',
  'B="C:\\new\\nhunter2"',
  "B=`hunter2`",
  "B=“hunter2”",
  "export B=hunter2 C=1",
  'B={"key": "hunter2 #1"}',
  "B=--title='hunter2 #1'",
  "B=$'hunter2\\n'",
  "B=hunter2 \\\n  C=1",
  "B=hunter2\uFEFFC=1",
])("%j is refused without its value", (line) => {
  const read = () => parse(`A="1\n2"\n${line}\n`);
  expect(read).toThrow(/^line 3 of a\.env (?!.*hunter2)/s);
});

test("a file with a NUL is refused without its values", () => {
  expect(() => parse("B=hunter2\0")).toThrow(/^a\.env has NUL (?!.*hunter2)/s);
});
