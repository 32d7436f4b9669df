/**
 * Goal: a run that hangs says where, because a step's timeout leaves no report.
 * Method: real vitest runs a test that blocks on a child process.
 *
 * @module-tag smoke
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { checkout, runTool } from "../../support/fault-tree.ts";
import { needs } from "../../support/needs.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

needs("ps");

test("it names the test that hangs, and the process that it waits for", async () => {
  const directory = await tempDirectory();
  const child = `setInterval(() => {
    if (/process .*child\\.cjs/.test(require("node:fs").readFileSync("log", "utf8"))) process.exit();
  }, 100);`;
  const source = `import { execFileSync } from "node:child_process";
    import { readFileSync } from "node:fs";
    test("hangs", async () => {
      // A worker that blocks can no longer tell the reporter which test has begun.
      await vi.waitUntil(() => readFileSync("log", "utf8").includes('in "hangs"'), 600_000);
      execFileSync("node", ["child.cjs"]);
    }, 600_000);`;
  writeFileSync(join(directory, "child.cjs"), child);
  writeFileSync(join(directory, "stuck.test.js"), source);
  const reporter = join(checkout, "test/support/summary-reporter.ts");
  const script = 'BLANKET_STALLED_AFTER_MS=1000 vitest run --globals --reporter "$0" >log; cat log';
  const { stdout } = await runTool(directory, "sh", ["-c", script, reporter]);
  expect(stdout).toContain('stuck.test.js, in "hangs"');
  expect(stdout).toMatch(/process \d+, \d+ s: .*node child\.cjs/);
});
