/** Goal: a joining step gets an array's files in item order, and notices a file that is missing. */
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import * as fc from "fast-check";
import { expect, test } from "vitest";

import { listInputs, type WantedInputs } from "../../../../src/cli/groups/inputs.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

/** `tables` has the rows of each step's table. */
async function task(files: readonly string[], tables: Record<string, readonly string[]> = {}) {
  const root = await tempDirectory();
  function write(path: string, text = "") {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  for (const file of files) write(`inputs/${file}`);
  for (const [step, rows] of Object.entries(tables)) {
    write(`blanket.inputs/${step}.tsv`, ["index\tstate\titem", ...rows, ""].join("\n"));
  }
  async function list(step: string, more: Partial<WantedInputs> = {}, cwd = root) {
    const environment = { BLANKET_APP_TASK_RESULTS_DIRECTORY: root };
    const { paths, warnings } = await listInputs({ step, ...more }, environment, cwd);
    const text = paths.toString().replaceAll(/^inputs\//gm, "");
    return { paths: text.split(more.null ? "\0" : "\n").slice(0, -1), warnings };
  }
  return { root, list };
}

test("the successful members come in the order of the table, or else of their numbers", async () => {
  const row = fc.record({
    index: fc.nat(120),
    state: fc.constantFrom("SUCCESS", "SUCCESS", "ERROR", "SKIPPED"),
    item: fc.constantFrom("", "SUCCESS", "a\\tb\\n", "é\u2028 \\\\", "x\tresult"),
  });
  const tables = fc.uniqueArray(row, { selector: ({ index }) => index });
  const seed = Number(process.env["BLANKET_SEED"] ?? 1);
  for (const rows of await fc.sample(tables, { seed, numRuns: 20 })) {
    const good = rows.filter(({ state }) => state === "SUCCESS").map(({ index }) => index);
    const paths = (step: string, indexes: number[]) => indexes.map((index) => `${step}/${index}/x`);
    const { list } = await task([...paths("a/b", good), ...paths("old", [...good, 121])], {
      "a/b": rows.map(({ index, state, item }) => `${index}\t${state}\t${item}`),
    });
    const listed = await list("a/b", { pattern: "x" });
    expect(listed.paths).toEqual(paths("a/b", good));
    expect(listed.warnings.join().includes("did not succeed")).toBe(good.length < rows.length);
    const sorted = [...good.toSorted((a, b) => a - b), 121];
    expect((await list("old", { pattern: "x" })).paths).toEqual(paths("old", sorted));
  }
});

test("a step that is no array lists its files, and arrays inside it keep their order", async () => {
  const files = ["run/.x", "run/inputs/y", "run/part/2/x", "run/part/10/x"];
  const { list } = await task([...files, "years/2024/a", "years/2025/a"]);
  expect((await list("run/")).paths).toEqual(files);
  expect((await list("run", { pattern: "**/x" })).paths).toEqual(files.slice(2));
  expect((await list("years", { pattern: "2025/*" })).paths).toEqual(["years/2025/a"]);
});

test("a missing file or step is reported", async () => {
  const rows = ["1\tSUCCESS\ta", "2\tSUCCESS\tb"];
  const { list } = await task(["a/1/x.log", "a/2/y"], { a: rows, "b/empty": [] });
  await expect(list("a", { pattern: "*.log" })).rejects.toThrow("in inputs/a/2;");
  const optional = await list("a", { pattern: "*.log", "allow-missing": true });
  expect(optional).toEqual({ paths: ["a/1/x.log"], warnings: [] });
  expect((await list("a", { pattern: "z", "allow-missing": true })).warnings).toHaveLength(1);
  expect((await list("b/empty", { pattern: "x" })).warnings).toHaveLength(1);
  for (const step of ["c", "..", "/a", "a/2/y/z"]) {
    await expect(list(step)).rejects.toThrow("one of a, b/empty,");
  }
});

test("paths are absolute outside the task's directory, and a newline needs -0", async () => {
  const { root, list } = await task(["a/x", "b/two\nlines"]);
  const other = await tempDirectory();
  symlinkSync(root, join(other, "same"));
  expect((await list("a", {}, other)).paths).toEqual([join(root, "inputs/a/x")]);
  expect((await list("a", {}, join(other, "same"))).paths).toEqual(["a/x"]);
  await expect(list("b")).rejects.toThrow("-0");
  expect((await list("b", { null: true })).paths).toEqual(["b/two\nlines"]);
});
