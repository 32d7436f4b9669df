/**
 * Goal: the last line of `.ci/run` never reports success if a suite did not run.
 * Method: run the real script on minimal vitest reports.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, test } from "vitest";

import { checkout, runTool } from "../../support/fault-tree.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "blanket-reports-"));
  report("compute");
  report("heavy");
  report("python");
  report("systems");
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const isRoot = process.getuid?.() === 0;
const suites = {
  test: ["unit", "property", "contract", "sim", "e2e"],
  compute: ["unit", "property", "sim", "proof"],
  smoke: ["contract", "e2e"],
  heavy: ["heavy", ...(isRoot ? ["faults"] : [])],
  compat: ["compat"],
  python: ["python"],
  systems: isRoot ? ["systems"] : [],
};
const all = Object.values(suites).flat().length;

interface TestFile {
  readonly name: string;
  readonly status: string;
  readonly message: string;
  readonly assertionResults: readonly { readonly status: string; readonly fullName: string }[];
}

function file(suite: string, ...statuses: readonly string[]): TestFile {
  return {
    name: join(checkout, "test", suite, "some.test.ts"),
    status: statuses.includes("failed") ? "failed" : "passed",
    message: "",
    assertionResults: statuses.map((status) => ({ status, fullName: `it is ${status}` })),
  };
}

/** Writes a report in which each suite has one passed test, unless `other` overrides it. */
function report(step: keyof typeof suites, other: Readonly<Record<string, TestFile>> = {}): void {
  const testResults = suites[step].map((suite) => other[suite] ?? file(suite, "passed"));
  writeFileSync(join(directory, `${step}.json`), JSON.stringify({ testResults }));
}

async function sum(...failedSteps: readonly string[]) {
  const args = ["scripts/sum-reports.ts", directory, ...failedSteps];
  const { code, stdout } = await runTool(checkout, "node", args);
  const lines = stdout.trimEnd().split("\n");
  return { code, last: lines.at(-1), problems: lines.slice(0, -1) };
}

test("sums passed tests of all reports", async () => {
  report("test");
  report("smoke");
  report("compat");
  expect(await sum()).toEqual({ code: 0, last: `${all} passed, 0 failed`, problems: [] });
});

test("lists the slowest files first", async () => {
  const took = (suite, endTime) => ({ ...file(suite, "passed"), startTime: 1_000, endTime });
  report("test", { unit: took("unit", 3_000), e2e: took("e2e", 61_000) });
  report("smoke");
  report("compat");
  expect((await sum()).problems).toEqual([
    "   60 s  test: test/e2e/some.test.ts",
    "    2 s  test: test/unit/some.test.ts",
  ]);
});

test("counts a failed test and names it", async () => {
  report("test", { e2e: file("e2e", "passed", "failed", "skipped") });
  report("smoke");
  report("compat");
  expect(await sum("test")).toEqual({
    code: 1,
    last: `${all} passed, 1 failed`,
    problems: ["FAILED test/e2e/some.test.ts: it is failed"],
  });
});

test("repeats how a failure's message begins", async () => {
  const failed = { status: "failed", fullName: "it", failureMessages: ["a\n b\nc\nd\ne"] };
  report("test", { e2e: { ...file("e2e", "failed"), assertionResults: [failed] } });
  report("smoke");
  report("compat");
  const { problems } = await sum("test");
  expect(problems.join("|")).toBe("FAILED test/e2e/some.test.ts: it|    a|    b|    c|    d");
});

test("a suite that ran nothing fails", async () => {
  report("test", { property: file("property", "skipped") });
  report("smoke");
  report("compat");
  expect(await sum()).toMatchObject({
    code: 1,
    last: `${all - 1} passed, 1 failed`,
    problems: ["FAILED test: the suite property ran no test"],
  });
});

test("a file that does not load fails", async () => {
  report("test", {
    unit: { ...file("unit"), status: "failed", message: "Cannot find a.ts\nat b" },
  });
  report("smoke");
  report("compat");
  const { code, problems } = await sum("test");
  expect(code).toBe(1);
  expect(problems).toContain("FAILED test/unit/some.test.ts: Cannot find a.ts");
});

test("a step that ended before its tests fails", async () => {
  report("smoke");
  report("compat");
  expect(await sum("test")).toMatchObject({
    code: 1,
    last: `${all - suites.test.length} passed, 1 failed`,
  });
});

test("a step that failed without a failed test fails", async () => {
  report("test");
  report("smoke");
  report("compat");
  expect(await sum("compat")).toMatchObject({ code: 1, last: `${all} passed, 1 failed` });
  expect(await sum("packages")).toMatchObject({ code: 1, last: `${all} passed, 1 failed` });
});
