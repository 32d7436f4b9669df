/**
 * Goal: the last line of `.ci/run` never reports success if a suite did not run, and
 * `--failed` leaves out nothing that has not passed.
 * Method: run the real scripts on minimal vitest reports.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, test } from "vitest";

import { checkout, runTool } from "../../support/fault-tree.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "blanket-reports-"));
  for (const step of Object.keys(suites)) report(step);
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const isRoot = process.getuid?.() === 0;
const suites = {
  test: ["unit", "property", "contract", "sim", "e2e"],
  compute: ["unit", "property", "sim", "proof"],
  smoke: ["contract", "e2e"],
  web: ["e2e/web"],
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
  end(step, testResults.some(({ status }) => status === "failed") ? 1 : 0);
}

function end(step: string, code: number, files = ""): void {
  const ended = { code, seconds: 60, idleSeconds: 7, files };
  writeFileSync(join(directory, `${step}.end`), JSON.stringify(ended));
}

async function listFailed() {
  return (await runTool(checkout, "node", ["scripts/ci/list-failed.ts", directory])).stdout;
}

async function sum(...steps: readonly string[]) {
  const args = ["scripts/ci/sum-reports.ts", directory, ...steps];
  const { code, stdout } = await runTool(checkout, "node", args);
  const lines = stdout
    .trimEnd()
    .split("\n")
    .filter((line) => !/^step \S+ +60 s, idle +7 s$/.test(line));
  return { code, last: lines.at(-1), problems: lines.slice(0, -1) };
}

test("sums passed tests of all reports", async () => {
  expect(await sum()).toEqual({ code: 0, last: `${all} passed, 0 failed`, problems: [] });
});

test("lists the slowest files first", async () => {
  const took = (suite, endTime) => ({ ...file(suite, "passed"), startTime: 1_000, endTime });
  report("test", { unit: took("unit", 3_000), e2e: took("e2e", 61_000) });
  expect((await sum()).problems).toEqual([
    "   60 s  test: test/e2e/some.test.ts",
    "    2 s  test: test/unit/some.test.ts",
  ]);
});

test("counts a failed test and names it", async () => {
  report("test", { e2e: file("e2e", "passed", "failed", "skipped") });
  expect(await sum()).toEqual({
    code: 1,
    last: `${all} passed, 1 failed`,
    problems: ["FAILED test/e2e/some.test.ts: it is failed"],
  });
});

test("repeats how a failure's message begins", async () => {
  const failed = { status: "failed", fullName: "it", failureMessages: ["a\n b\nc\nd\ne"] };
  report("test", { e2e: { ...file("e2e", "failed"), assertionResults: [failed] } });
  const { problems } = await sum();
  expect(problems.join("|")).toBe("FAILED test/e2e/some.test.ts: it|    a|    b|    c|    d");
});

test("a suite that ran nothing fails", async () => {
  report("test", { property: file("property", "skipped") });
  expect(await sum()).toMatchObject({
    code: 1,
    last: `${all - 1} passed, 1 failed`,
    problems: ["FAILED test: test/property/ ran no test"],
  });
});

test("a file that does not load fails", async () => {
  report("test", {
    unit: { ...file("unit"), status: "failed", message: "Cannot find a.ts\nat b" },
  });
  const { code, problems } = await sum();
  expect(code).toBe(1);
  expect(problems).toContain("FAILED test/unit/some.test.ts: Cannot find a.ts");
});

test("a step that ended before its tests fails", async () => {
  rmSync(join(directory, "test.json"));
  end("test", 1);
  expect(await sum()).toMatchObject({
    code: 1,
    last: `${all - suites.test.length} passed, 1 failed`,
  });
});

test("a step that was stopped before its report shows the end of its log", async () => {
  rmSync(join(directory, "heavy.json"));
  writeFileSync(join(directory, "heavy.log"), 'RUN\n\n  a.test.ts, in "hangs"\n');
  end("heavy", 124);
  expect((await sum()).problems.at(-1)).toContain('a.test.ts, in "hangs"');
});

test("a step that failed without a failed test fails", async () => {
  end("compat", 1);
  expect(await sum()).toMatchObject({ code: 1, last: `${all} passed, 1 failed` });
  end("compat", 0);
  end("packages", 100);
  expect(await sum()).toMatchObject({ code: 1, last: `${all} passed, 1 failed` });
});

test("a partial run counts only its steps, and says that it was partial", async () => {
  report("test", { e2e: file("e2e", "failed") });
  expect(await sum("compat")).toEqual({
    code: 0,
    last: "1 passed, 0 failed",
    problems: [expect.stringContaining("Partial run (compat)")],
  });
});

test("a run of some files needs a test in each of them, and in no other suite", async () => {
  report("smoke", { contract: file("contract") });
  end("smoke", 0, "test/e2e/some.test.ts");
  expect((await sum("smoke")).code).toBe(0);
  end("smoke", 0, "test/e2e/some.test.ts test/e2e/renamed.test.ts");
  expect((await sum("smoke")).code).toBe(1);
});

test("--failed takes the failed files, and all of a step that was cut short", async () => {
  expect(await listFailed()).toBe("");
  report("test", { unit: file("unit", "failed", "failed"), e2e: file("e2e", "failed") });
  report("smoke", { e2e: file("e2e", "failed") });
  end("smoke", 124);
  rmSync(join(directory, "python.end"));
  expect(await listFailed()).toBe(
    "test test/unit/some.test.ts test/e2e/some.test.ts\nsmoke\npython\n",
  );
});

test.each([
  [".ci/run", "smok"],
  [".ci/run", "--failed", "smoke"],
  ["scripts/test-long.sh", "prof"],
])("%s %s is refused before anything runs", async (...words) => {
  const { code, stdout, stderr } = await runTool(checkout, "bash", words);
  expect({ code, stdout }).toEqual({ code: 2, stdout: "" });
  expect(stderr).toContain(`'${words[1]}'`);
});
