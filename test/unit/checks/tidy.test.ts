/**
 * Goal: enforce the conventions that no tool checks: line width, file length, file names, one
 * version number, no leftovers. Method: read the files of the checkout.
 */
import { readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";

import { expect, test } from "vitest";

import { version } from "../../../src/core/version.ts";
import { releaseCommits } from "../../compat/support/releases.ts";
import { checkout } from "../../support/fault-tree.ts";

const folders = [
  ".ci",
  "bin",
  "docs",
  "monitoring",
  "runtime",
  "scripts",
  "src",
  "task-types",
  "test",
];
const topFiles = readdirSync(checkout, { withFileTypes: true })
  .filter((entry) => entry.isFile() && entry.name !== "package-lock.json")
  .map(({ name }) => name);
const files = [...topFiles, ...folders.flatMap(filesUnder)].toSorted();
const textOf = (file: string) =>
  file.endsWith(".png") ? "" : readFileSync(join(checkout, file), "utf8");
const isCode = (file: string) => /\.(?:ts|js|mjs|sh)$|^(?:bin|\.ci)\//.test(file);

function filesUnder(folder: string): readonly string[] {
  return readdirSync(join(checkout, folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && basename(entry.parentPath) !== "__pycache__")
    .map((entry) => join(entry.parentPath, entry.name).slice(checkout.length));
}

/** `file:line` of every line for which `wrong` returns true. */
function linesWhere(among: readonly string[], wrong: (line: string) => boolean): readonly string[] {
  return among.flatMap((file) =>
    textOf(file)
      .split("\n")
      .flatMap((line, index) => (wrong(line) ? [`${file}:${index + 1}`] : [])),
  );
}

test("finds the files to check", () => {
  expect(files).toEqual(
    expect.arrayContaining([
      "README.md",
      "bin/blanket",
      "src/core/ids.ts",
      "test/unit/checks/tidy.test.ts",
    ]),
  );
});

test("lines are at most 100 columns wide, not counting string literals", () => {
  // A message that is split across lines cannot be found with grep.
  const literal =
    /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`|(?<=[ (])\/(?![*/ ])(?:[^/\\]|\\.)+\/[a-z]*/g;
  const isComment = (line: string) => /^\s*(?:\/\/|\/?\*|#)/.test(line);
  const isWide = (line: string) =>
    (isComment(line) ? line : line.replaceAll(literal, '""')).length > 100;
  expect(linesWhere(files.filter(isCode), isWide)).toEqual([]);
});

test("pure layers give `new Date` a time", () => {
  // The linter forbids `Date.now()` and `Date()` there, but has no rule for this form.
  const pure = files.filter((file) => /^src\/(?:core|contract|ports|engine)\//.test(file));
  expect(pure).toContain("src/core/rfc3339.ts");
  expect(linesWhere(pure, (line) => /\bnew Date\(\)/.test(line))).toEqual([]);
});

test("only old stored shapes and the keeper's adoption name a release before the baseline", () => {
  const names = releaseCommits
    .slice(0, -1)
    .map((release) => release.version.replaceAll(".", "\\."));
  const named = new RegExp(`(?<![\\d.])(?:${names.join("|")})`);
  const isExempt = /^src\/(?:core\/older-data|keeper|adapters\/runner-keeper)\//;
  const source = [...filesUnder("src"), ...filesUnder("clients/python/src")];
  const found = linesWhere(source, (line) => named.test(line));
  expect(found).not.toEqual([]);
  expect(found.filter((place) => !isExempt.test(place))).toEqual([]);
});

test("code files have at most 400 lines", () => {
  const isLong = (file: string) => textOf(file).split("\n").length - 1 > 400;
  const long = files.filter((file) => isCode(file) && isLong(file));
  expect(long).toEqual([]);
});

test("no folder of the source has more than 40 files, except for the commands", () => {
  const byFolder = Map.groupBy(filesUnder("src"), dirname);
  const crowded = [...byFolder].filter(([, inside]) => inside.length > 40).map(([name]) => name);
  expect(crowded).toEqual(["src/cli/commands"]);
});

test("only test files tag tests, because the smoke run skips a file that lacks the word", () => {
  const helpers = filesUnder("test").filter((file) => /(?<!\.test|\.config)\.ts$/.test(file));
  expect(linesWhere(helpers, (line) => /tags: \[?"smoke"|-tag smoke/.test(line))).toEqual([]);
});

test("names are kebab-case", () => {
  const usual = /^(?:README\.md|LICENSE|Containerfile|package\.json|tsconfig\.json)$/;
  const kebab = /^\.?[a-z0-9]+(?:-[a-z0-9]+)*(?:\.[a-z0-9]+(?:-[a-z0-9]+)*)*$/;
  const part = (name: string) => usual.test(name) || kebab.test(name);
  // A task type is named after its file, and the shipped types keep the original Blanket's names.
  // Python cannot import a module whose name has a hyphen.
  const named = files.filter((file) => !file.startsWith("task-types/") && !file.endsWith(".py"));
  expect(named.filter((file) => !file.split("/").every(part))).toEqual([]);
  expect(files.filter((file) => basename(file).includes(" "))).toEqual([]);
});

test("no file contains the path of this checkout", () => {
  expect(linesWhere(files, (line) => line.includes(checkout))).toEqual([]);
});

test("every to-do marker names an issue", () => {
  const marks = /\b(?:TODO|FIXME|XXX)\b/;
  const among = files.filter((file) => file !== "test/unit/checks/tidy.test.ts");
  expect(linesWhere(among, (line) => marks.test(line) && !/#\d+/.test(line))).toEqual([]);
});

test("the source, the package and the lock file have the same version", () => {
  expect(version).toBe(JSON.parse(textOf("package.json")).version);
  expect(version).toBe(JSON.parse(textOf("package-lock.json")).version);
  expect(textOf("clients/python/pyproject.toml")).toContain(`\nversion = "${version}"\n`);
});
