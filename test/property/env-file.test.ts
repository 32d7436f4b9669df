/**
 * Goal: a dotenv file gives the values that were written, or an error with the line.
 * Method: random variables in every accepted spelling, and lines that have no single meaning.
 */
import { execFileSync } from "node:child_process";

import * as fc from "fast-check";
import { expect, test } from "vitest";

import { parseEnvFiles } from "../../src/cli/flags/env-file.ts";
import { orUndefined } from "../../src/core/errors.ts";
import { needs } from "../support/needs.ts";

const parse = (text: string, encoding: BufferEncoding = "utf8") =>
  parseEnvFiles([{ file: "a.env", bytes: Buffer.from(text, encoding) }]);

const units = [..."an1é= \t\n#$'\"\\`".split(""), "${A}", "${A:-", "}", "B="];
const text = fc.string({ unit: fc.constantFrom(...units) });
const spelled = fc.oneof(
  fc
    .stringMatching(/^(?:[a=#$\\][a=#$'"\\]*(?: a)?)?$/)
    .filter((value) => !/^\$'|="|\$[a$]|\\[$ ]/.test(value))
    .map((value) => [value, value]),
  text.map((each) => each.replaceAll("'", "")).map((value) => [value, `'${value}'`]),
  text.map((value) => [value, `"${value.replaceAll(/["\\$`]/g, "\\$&")}"`]),
  text.map((value) => [value, JSON.stringify(value).replaceAll(/\\.|[$`]/g, respelled)]),
);
const entry = fc.record({
  before: fc.constantFrom("", "  ", "export ", "\n", "# it's A=\"\n"),
  name: fc.constantFrom("A", "b_2", "export", "constructor"),
  equals: fc.constantFrom("=", " ="),
  spelled,
  after: fc.constantFrom("", " \t", ' # a "note"'),
});

function respelled(part: string): string {
  if (part.length === 1) return `\\${part}`;
  return part === "\\t" ? "\t" : part;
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
  ["A=Server=db;User=ada;", "Server=db;User=ada;"],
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
  "B=/hunter2\\ photos",
  "B=hunter2; export B",
  "B=hunter2;",
  'B={"key": "hunter2 #1"}',
  "B=--title='hunter2 #1'",
  "B=$'hunter2\\n'",
  "B=hunter2 \\\n  C=1",
  "B=hunter2\uFEFFC=1",
  "export B=$HOME/hunter2",
  "PATH=$PATH:/hunter2",
  'B="${hunter2}"',
  'B="ab$hunter2@jk"',
  "B=$2b$10$hunter2/u8ZMx.xw",
  "B=$$2y$$05$$9hunter2",
  "B=a\\$hunter2",
  "B=$constructor",
  "B=$C\nC=hunter2",
  "B=${C:-hunter2}",
  "B=${A:?hunter2}",
  "B=${A:-${hunter2}}",
  "B=${hunter2",
  'B="$(cat hunter2)"',
  "B=x`cat hunter2`",
  "B=--name='$A'/hunter2",
  "B=~/hunter2",
  'B="~/hunter2"',
  "B=hunter2:~/bin",
  "B=~hunter2/data",
  "B=~ # hunter2",
])("%j is refused without its value", (line) => {
  const read = () => parse(`A="1\n2"\n${line}\n`);
  expect(read).toThrow(/^line 3 of a\.env (?!.*hunter2)/s);
});

test("a file with a NUL is refused without its values", () => {
  expect(() => parse("B=hunter2\0")).toThrow(/^a\.env has NUL (?!.*hunter2)/s);
});

test("a file that is accepted gives the values that bash gives", async () => {
  needs("bash");
  const parts = ["x", "/", ":", ".", "~", "$A", "$B", "${A}", "${B:-y}", "${B-$A}", "$C", "\\$"];
  const value = fc.string({ unit: fc.constantFrom(...parts), maxLength: 3 });
  const line = fc
    .tuple(fc.constantFrom("A", "B"), fc.constantFrom("", '"', "'"), value)
    .map(([name, quote, written]) => `${name}=${quote}${written}${quote}`);
  const files = [];
  await fc.assert(
    fc.property(fc.array(line, { maxLength: 3 }), (lines) => {
      const source = ["A=a", "B=", ...lines].join("\n");
      const variables = orUndefined(() => parse(source));
      if (variables) files.push({ source, shown: `${variables["A"]} ${variables["B"]}\n` });
    }),
  );
  const input = files.map(({ source }) => `${source}\nprintf '%s %s\\n' "$A" "$B"\n`).join("");
  expect(files.length).toBeGreaterThan(10);
  expect(execFileSync("bash", { input, encoding: "utf8", maxBuffer: Infinity })).toBe(
    files.map(({ shown }) => shown).join(""),
  );
});

test.each([
  ["A=$B/x", "b/x"],
  ['A="${B}x \\$B \\\\$B"', "bx $B \\b"],
  ["A=1\nA=$A:$B\nB=2", "1:b"],
  ["C='$B ~/x'\nA=$C", "$B ~/x"],
  ["C=\nA=${C:-$B}${C-x}${B:-x}", "bb"],
  ["A=$5 ^a$ $2b$10$9x/u.", "$5 ^a$ $2b$10$9x/u."],
  ["A=~1.2 http://h/~ada/ a~/b", "~1.2 http://h/~ada/ a~/b"],
  ["A=x # costs $HOME ~/", "x"],
])("after B=b, %j gives %j", (lines, value) => {
  expect(parse(`B=b\n${lines}`)["A"]).toBe(value);
});

test("a file may refer to an earlier file, and overrides it", () => {
  const files = ["A=1\nB=2", "B=$A$B"].map((lines) => ({ file: "x", bytes: Buffer.from(lines) }));
  expect(parseEnvFiles(files)).toEqual({ A: "1", B: "12" });
});

test.each([
  ["DB_PASSWORD=postgres\nA=postgres://postgres:$DB_PASSWORD@db/", "postgres:postgres@db/"],
  ["API_KEY=hunter2\nMY_TOKEN=x$API_KEY\nA=s://u:$MY_TOKEN@db", "u:xhunter2@db"],
  ["URL=s://u:hunter2@db\nA=$URL/test", "u:hunter2@db/test"],
  ["API_KEY=\nA=x$API_KEY", "x"],
  ['SSH_KEY=/home/ada/.ssh/id\nA="ssh -i $SSH_KEY"', "ssh -i /home/ada/.ssh/id"],
])("a hidden value may go where it stays hidden: %j", (lines, value) => {
  expect(parse(lines)["A"]).toContain(value);
});

test.each([
  'API_KEY=hunter2\nA="Bearer $API_KEY"',
  "API_KEY=hunter2\nA=https://$API_KEY@host",
  "DB_PASSWORD=x@hunter2\nA=s://u:$DB_PASSWORD@db",
  "DB_PASSWORD=x/hunter2\nA=s://u:$DB_PASSWORD@db",
  "A=\nAPI_KEY=hunter2\nA=${A:-$API_KEY}",
])("a hidden value goes nowhere else: %j", (lines) => {
  expect(() => parse(lines)).toThrow(/^line \d of a\.env .*hidden(?!.*hunter2)/s);
});

test("references that multiply a value are refused", () => {
  expect(() => parse(`A=x\n${"A=$A$A\n".repeat(60)}`)).toThrow(/^line \d+ of a\.env /);
});
