/**
 * Prints the end of `.ci/run`: the slowest files, the time of each step, the failures, and
 * `N passed, N failed`. With steps, it sums only those, and says that the run was partial.
 *
 *     node scripts/ci/sum-reports.ts DIRECTORY [STEP…]
 */
import { passedIn, readStep, setupSteps, testSteps } from "./reports.ts";

const slowFilesShown = 20;

const [directory = "test-reports", ...chosen] = process.argv.slice(2);
const steps = [...setupSteps(directory), ...(chosen.length > 0 ? chosen : testSteps)];
const results = steps.map((step) => readStep(directory, step));

const times = results.flatMap(({ step, files }) =>
  files.map(({ name, startTime = 0, endTime = 0 }) => ({ step, name, ms: endTime - startTime })),
);
for (const { step, name, ms } of times.toSorted((a, b) => b.ms - a.ms).slice(0, slowFilesShown)) {
  if (ms > 0) console.log(`${padded(ms / 1_000)}  ${step}: ${name}`);
}
for (const { step, end } of results) {
  if (end)
    console.log(`step ${step.padEnd(16)}${padded(end.seconds)}, idle${padded(end.idleSeconds)}`);
}

const failures = results.flatMap((result) => result.failures);
const passed = results.flatMap(({ files }) => files).reduce((sum, file) => sum + passedIn(file), 0);
for (const { text } of failures) console.log(`FAILED ${text}`);
if (chosen.length > 0)
  console.log(`Partial run (${chosen.join(", ")}). Without arguments, .ci/run tests everything.`);
console.log(`${passed} passed, ${failures.length} failed`);
process.exitCode = failures.length === 0 ? 0 : 1;

function padded(seconds: number): string {
  return `${seconds.toFixed(0).padStart(5)} s`;
}
