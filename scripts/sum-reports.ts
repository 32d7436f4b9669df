/**
 * Summarizes vitest's JSON reports for `.ci/run`: lists the slowest files and the failures, then
 * `N passed, N failed`. A suite that ran no test counts as a failure, and so does a step that
 * failed outside its tests.
 *
 *     node scripts/sum-reports.ts DIRECTORY [FAILED-STEP…]
 */
import { readFileSync } from "node:fs";
import { join, relative } from "node:path";

interface Report {
  readonly testResults: readonly {
    readonly name: string;
    readonly status: string;
    readonly message: string;
    /** Unix milliseconds, without the hooks. The Python report has none. */
    readonly startTime?: number;
    readonly endTime?: number;
    readonly assertionResults: readonly {
      readonly status: string;
      readonly fullName: string;
      readonly failureMessages?: readonly string[];
    }[];
  }[];
}

/** Without root these suites are skipped, which is not a failure. */
const ifRoot = (suite: string): string[] => (process.getuid?.() === 0 ? [suite] : []);

/** Each step of `.ci/run`, with the folders of `test/` in which it must run at least one test. */
const reports = [
  { step: "test", suites: ["unit", "property", "contract", "sim", "e2e"] },
  { step: "compute", suites: ["unit", "property", "sim", "proof"] },
  { step: "smoke", suites: ["contract", "e2e"] },
  { step: "heavy", suites: ["heavy", ...ifRoot("faults")] },
  { step: "compat", suites: ["compat"] },
  { step: "python", suites: ["python"] },
  { step: "systems", suites: ifRoot("systems") },
];

const [directory = "test-reports", ...failedSteps] = process.argv.slice(2);
const problems: string[] = [];
const times: { readonly what: string; readonly seconds: number }[] = [];
let passed = 0;
let failed = 0;

for (const { step, suites } of reports) {
  const report = readReport(step);
  const before = failed;
  if (report === undefined) {
    fail(`${step}: ended without a test report; see its output above`);
    continue;
  }
  for (const suite of suites) sumSuite(step, suite, report);
  if (failedSteps.includes(step) && failed === before) {
    fail(`${step}: failed outside its tests; see its output above`);
  }
}
for (const step of failedSteps) {
  if (!reports.some((report) => report.step === step)) fail(`${step}: failed`);
}

for (const { what, seconds } of times.toSorted((a, b) => b.seconds - a.seconds).slice(0, 20)) {
  console.log(`${seconds.toFixed(0).padStart(5)} s  ${what}`);
}
for (const problem of problems) console.log(`FAILED ${problem}`);
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;

function readReport(step: string): Report | undefined {
  try {
    return JSON.parse(readFileSync(join(directory, `${step}.json`), "utf8"));
  } catch {
    return undefined;
  }
}

function sumSuite(step: string, suite: string, report: Report): void {
  const files = report.testResults.filter(({ name }) => name.includes(`/test/${suite}/`));
  const tests = files.flatMap(({ name, assertionResults }) =>
    assertionResults.map((test) => ({ ...test, file: relative(process.cwd(), name) })),
  );
  const ran = tests.filter(({ status }) => status === "passed" || status === "failed");
  passed += ran.filter(({ status }) => status === "passed").length;
  for (const { file, fullName, failureMessages = [] } of ran.filter(isFailed)) {
    fail([`${file}: ${fullName}`, ...failureMessages.flatMap(firstLines)].join("\n    "));
  }
  for (const file of files) {
    const { startTime = 0, endTime = 0 } = file;
    const what = `${step}: ${relative(process.cwd(), file.name)}`;
    if (endTime > startTime) times.push({ what, seconds: (endTime - startTime) / 1_000 });
    const broken = file.status === "failed" && !file.assertionResults.some(isFailed);
    if (broken) fail(`${relative(process.cwd(), file.name)}: ${file.message.split("\n")[0]}`);
  }
  if (ran.length === 0) fail(`${step}: the suite ${suite} ran no test`);
}

/** For those who see only the end of the log. */
function firstLines(message: string): readonly string[] {
  return message.split("\n", 4).map((line) => line.trim().slice(0, 300));
}

function isFailed({ status }: { readonly status: string }): boolean {
  return status === "failed";
}

function fail(problem: string): void {
  problems.push(problem);
  failed += 1;
}
