/** Goal: a task that lacked its submitter's environment gets a hint that names the flag. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, expect, test } from "vitest";

import { ownProgramHint } from "../../../../src/cli/present/own-program.ts";

const prefix = mkdtempSync(join(tmpdir(), "blanket-own-"));
mkdirSync(join(prefix, "bin"));
for (const name of ["torchrun", "blanket"]) writeFileSync(join(prefix, "bin", name), "");
afterAll(() => rmSync(prefix, { recursive: true }));

const PATH = `${prefix}/bin:/usr/bin:/bin`;
const hintFor = (DEFAULT_COMMAND: string, fields = {}, variables = {}) =>
  ownProgramHint(
    { exitCode: 127, defaultEnv: { DEFAULT_COMMAND }, ...fields },
    { PATH, ...variables },
  );

test.each(["torchrun", "cd src && A=1 torchrun x.py", "ls | torchrun", "echo $(torchrun)"])(
  "%s names the flag",
  (command) => expect(hintFor(command)).toMatch(/torchrun .* --here --detach/),
);

test.each([
  ["ls; typo", {}],
  ["echo torchrun; typo", {}],
  ["blanket ps; typo", {}],
  ["torchrun", { hasSealedEnvironment: true }],
  ["torchrun", { here: true }],
  ["torchrun", { image: "alpine" }],
  ["torchrun", { exitCode: 1 }],
])("%s with %j gets none", (command, fields) => expect(hintFor(command, fields)).toBeUndefined());

test.each(["CONDA_PREFIX", "VIRTUAL_ENV"])("any failure gets it for a program in %s", (name) => {
  expect(hintFor("torchrun", { exitCode: 1 }, { [name]: prefix })).toContain("--here --detach");
});
