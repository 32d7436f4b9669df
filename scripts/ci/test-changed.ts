/**
 * `npm run test:changed [-- COMMIT]`: checks and tests the files that differ from the commit, by
 * default from HEAD. Untracked files count as changed.
 */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { resolve } from "node:path";

import { selectTests } from "./changed-tests.ts";

const [base = "HEAD", ...extra] = process.argv.slice(2);
if (base.startsWith("-") || extra.length > 0) refuse("Usage: npm run test:changed [-- COMMIT]");

const changed = [
  ...gitPaths("diff", "-z", "--name-only", "--no-renames", base, "--"),
  ...gitPaths("ls-files", "-z", "--others", "--exclude-standard"),
];
if (changed.length === 0)
  refuse(`No file differs from ${base}. To test the last commit: npm run test:changed -- HEAD~1`);

const isDeletedTest = (path: string) => path.endsWith(".test.ts") && !existsSync(path);
const { tests, unmapped } = selectTests(changed.filter((path) => !isDeletedTest(path)));
const inSuite = (suite: string) => tests.filter((path) => path.startsWith(`test/${suite}/`));
const python = inSuite("python");
const systems = inSuite("systems");
const others = tests.filter((path) => !python.includes(path) && !systems.includes(path));

if (unmapped.length > 0) {
  console.log(`${unmapped[0]} has no row in scripts/ci/changed-tests.ts, so all of npm test runs.`);
  run("npm", "test");
} else {
  // Without a file, the linter would take all of them.
  const files = ["package.json", ...changed.filter((path) => existsSync(path))];
  run("sh", "scripts/check.sh", "--no-error-on-unmatched-pattern", ...files);
}
run("vitest", "run", "--config", "test/vitest.config.ts", "--project=!property-long", ...others);
if (systems.length > 0) run("npm", "run", "-s", "test:systems", "--", ...systems);
if (python.length > 0)
  run("npm", "run", "-s", "test:python", "--", ...python.map((path) => resolve(path)));

function gitPaths(...args: readonly string[]): readonly string[] {
  const { status, stdout, stderr, error } = spawnSync("git", args, { encoding: "utf8" });
  if (status !== 0) refuse(`Cannot list the changed files: ${error?.message ?? stderr.trim()}`);
  return stdout.split("\0").filter((path) => path !== "");
}

function run(program: string, ...args: readonly string[]): void {
  console.log(`=== ${program} ${args.join(" ")}`);
  const { status, error } = spawnSync(program, args, { stdio: "inherit" });
  if (error) throw error;
  if (status !== 0) process.exit(status ?? 1);
}

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}
