/**
 * Reads what `.ci/run` leaves in `test-reports/` for each step: `STEP.json` is its test report in
 * vitest's format, and `STEP.end` says how it ended.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";

import { orUndefined } from "../../src/core/errors.ts";

interface FileReport {
  readonly name: string;
  readonly status: string;
  readonly message: string;
  /** Unix milliseconds. */
  readonly startTime?: number;
  readonly endTime?: number;
  readonly assertionResults: readonly {
    readonly status: string;
    readonly fullName: string;
    readonly failureMessages?: readonly string[];
  }[];
}

interface StepEnd {
  readonly code: number;
  readonly seconds: number;
  /** How long the average core was idle. */
  readonly idleSeconds: number;
  /** Separated by spaces. Empty if the whole step ran. */
  readonly files: string;
}

export interface Failure {
  readonly text: string;
  /** Absent if only a run of the whole step can show that it is fixed. */
  readonly file?: string;
}

export interface StepResult {
  readonly step: string;
  /** Undefined if the step was interrupted, or never started. */
  readonly end: StepEnd | undefined;
  readonly files: readonly FileReport[];
  readonly failures: readonly Failure[];
}

const logLinesShown = 10;

/** Without root these suites are skipped, which is not a failure. */
const ifRoot = (suite: string): string[] => (process.getuid?.() === 0 ? [suite] : []);

/** Each step with tests, and the folders of `test/` in which it must run at least one. */
const suitesByStep: Readonly<Record<string, readonly string[]>> = {
  test: ["unit", "property", "contract", "sim", "e2e"],
  compute: ["unit", "property", "sim", "proof"],
  web: ["e2e/web"],
  smoke: ["contract", "e2e"],
  heavy: ["heavy", ...ifRoot("faults")],
  python: ["python"],
  systems: ifRoot("systems"),
  compat: ["compat"],
};

export const testSteps = Object.keys(suitesByStep);

/** The steps that have installed something. Which of them run depends on the machine. */
export function setupSteps(directory: string): readonly string[] {
  const ended = readdirSync(directory).flatMap((name) => /^(.+)\.end$/.exec(name)?.[1] ?? []);
  return ended.filter((step) => !testSteps.includes(step));
}

export function readStep(directory: string, step: string): StepResult {
  const read = (name: string) =>
    orUndefined(() => JSON.parse(readFileSync(join(directory, name), "utf8")));
  const end: StepEnd | undefined = read(`${step}.end`);
  const report: readonly FileReport[] | undefined = read(`${step}.json`)?.testResults;
  const files = (report ?? []).map((file) => ({ ...file, name: relative(".", file.name) }));
  const failures = files.flatMap(failuresOf);
  const fail = (text: string) => failures.push({ text: `${step}: ${text}` });

  if (end === undefined) {
    fail("did not finish");
  } else if (report === undefined && testSteps.includes(step)) {
    fail(["ended without a test report", ...endOfLog(directory, step)].join("\n    "));
  } else {
    for (const path of requiredPaths(step, end)) {
      const hasRun = files.some((file) => file.name.startsWith(path) && hasResult(file));
      if (!hasRun) fail(`${path} ran no test`);
    }
    // Any other code means that the run was cut short, as by its timeout.
    const expectedCodes = failures.length === 0 ? [0] : [0, 1];
    if (!expectedCodes.includes(end.code)) fail("failed outside its tests; see its output above");
  }
  return { step, end, files, failures };
}

/** It names the tests that hang. */
function endOfLog(directory: string, step: string): readonly string[] {
  const log = orUndefined(() => readFileSync(join(directory, `${step}.log`), "utf8")) ?? "";
  return log.split("\n").filter(Boolean).slice(-logLinesShown);
}

function requiredPaths(step: string, { files }: StepEnd): readonly string[] {
  if (files !== "") return files.split(" ");
  return (suitesByStep[step] ?? []).map((suite) => `test/${suite}/`);
}

function hasResult(file: FileReport): boolean {
  return file.status === "failed" || passedIn(file) > 0;
}

export function passedIn({ assertionResults }: FileReport): number {
  return assertionResults.filter(({ status }) => status === "passed").length;
}

function failuresOf({ name: file, status, message, assertionResults }: FileReport): Failure[] {
  const failed = assertionResults.filter((test) => test.status === "failed");
  if (status === "failed" && failed.length === 0)
    return [{ file, text: `${file}: ${message.split("\n")[0]}` }];
  return failed.map(({ fullName, failureMessages = [] }) => ({
    file,
    text: [`${file}: ${fullName}`, ...failureMessages.flatMap(firstLines)].join("\n    "),
  }));
}

/** For those who see only the end of the log. */
function firstLines(message: string): readonly string[] {
  return message.split("\n", 4).map((line) => line.trim().slice(0, 300));
}
