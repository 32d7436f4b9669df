/**
 * Goal: the checks never change what a script does, and fail it exactly if a command has failed.
 * Method: random scripts run in real bash, with and without them.
 */
import { spawnSync } from "node:child_process";
import { existsSync, rmSync } from "node:fs";

import * as fc from "fast-check";
import { expect, test } from "vitest";

import { evalCommand } from "../../src/core/task-type/shebang.ts";
import { withChecks } from "../../src/core/task-type/shell-checks.ts";
import { failureName } from "../../src/core/task-type/shell-traps.ts";
import { needs } from "../support/needs.ts";
import { tempDirectory } from "../support/temp-directory.ts";

needs("bash");

const passing = [
  "echo a",
  "echo 'x | y & z'",
  "false || echo b",
  "echo c | cat",
  "cat <<E\nd & | done\nE\n:",
  "i=$((i + 1))",
  "[ $((1 << 2)) = 5 ] && echo f; echo ${i:-g}",
  "if [[ ${#i} == 9 ||\n $((0)) == 1 ]]; then :; fi",
  "{ :; } </none || echo h",
];
/** Bash runs no trap after these, or after the last one only from version 5.1 on. */
const untrapped = [
  "i=$((08 + 1))",
  "echo $[1 / 0]",
  "echo ${a b}",
  "while read i; do :; done </none",
];
const failing = ["false", "cat /none | cat", "echo e | sh -c 'cat; exit 3'", ...untrapped];

const substitution = (text) => `echo "$( ${text}\n)"`;
const wrappers = [
  (text) => `( ${text}\n)`,
  (text) => `{ ${text}\n}`,
  (text) => `{ ${text}\n} | cat`,
  (text) => `for i in 1 2; do ${text}\ndone`,
  (text) => `for i in 1; do ${text}\ndone | cat`,
  (text) => `if true; then ${text}\nfi`,
  (text) => `case a in done|a) ${text}\n;; esac`,
  (text) => `{ ${text}\n} & wait`,
  (text) => `{ ${text}\n} </etc/passwd`,
  substitution,
];

/** A substitution gets no marks. docs/shell.md names that limit. */
function isVisible([{ text }, wrap]) {
  return wrap !== substitution || !untrapped.some((command) => text.includes(command));
}

/** In a substitution, bash 5.2 itself can drop a `;` that comes after a here-document. */
function isReadRight([{ text }, wrap]) {
  return wrap !== substitution || !/<<E[^]*;/.test(text);
}

const { script } = fc.letrec((tie) => ({
  script: fc
    .tuple(fc.array(tie("command"), { minLength: 1, maxLength: 3 }), fc.constantFrom("; ", "\n"))
    .map(([parts, separator]) => ({
      text: parts.map(({ text }) => text).join(separator),
      fails: parts.some(({ fails }) => fails),
    })),
  command: fc.oneof(
    { maxDepth: 2 },
    fc
      .constantFrom(...passing, ...passing, ...passing, ...passing, ...failing)
      .map((text) => ({ text, fails: failing.includes(text) })),
    fc
      .tuple(tie("script"), fc.constantFrom(...wrappers))
      .filter(isVisible)
      .filter(isReadRight)
      .map(([inner, wrap]) => ({ ...inner, text: wrap(inner.text) })),
  ),
}));

test("a script prints the same, and fails if one of its commands does", async () => {
  const directory = await tempDirectory();
  function run(command, variables) {
    const env = { PATH: process.env.PATH, BLANKET_OUTPUT: `${directory}/out`, ...variables };
    const { stdout, stderr, status } = spawnSync("bash", ["-c", command], {
      env,
      encoding: "utf8",
      stdio: ["ignore", "pipe", "pipe"],
    });
    return { output: { stdout, stderr }, status };
  }
  await fc.assert(
    fc.property(script, fc.boolean(), ({ text, fails }, isRun) => {
      const [command, given] = isRun ? [evalCommand, { DEFAULT_COMMAND: text }] : [text, {}];
      const { command: checked, variables } = withChecks(command, given, false);
      rmSync(`${directory}/${failureName}`, { force: true });
      const { output, status } = run(checked, { ...given, ...variables });
      expect(output).toEqual(run(command, given).output);
      expect(status !== 0 || existsSync(`${directory}/${failureName}`)).toBe(fails);
    }),
    { numRuns: Math.ceil(Number(process.env["BLANKET_RUNS"] ?? 300) / 5) },
  );
});
