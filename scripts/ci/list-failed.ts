/**
 * Prints what `.ci/run --failed` must run: a line for each step, with the files that failed. A step
 * without files must run whole.
 *
 *     node scripts/ci/list-failed.ts DIRECTORY
 */
import { readStep, testSteps } from "./reports.ts";

const [directory = "test-reports"] = process.argv.slice(2);

for (const step of testSteps) {
  const files = new Set(readStep(directory, step).failures.map(({ file }) => file));
  if (files.has(undefined)) console.log(step);
  else if (files.size > 0) console.log(step, ...files);
}
