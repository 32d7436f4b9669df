/** Goal: a task that lacked its submitter's environment gets a hint that names the flag. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, expect, test } from "vitest";

import { findOwnProgram, ownProgramHint } from "../../../../src/cli/present/own-program.ts";

const prefix = mkdtempSync(join(tmpdir(), "blanket-own-"));
mkdirSync(join(prefix, "bin"));
for (const name of ["torchrun", "blanket"]) writeFileSync(join(prefix, "bin", name), "");
afterAll(() => rmSync(prefix, { recursive: true }));

const PATH = `${prefix}/bin:/usr/bin:/bin`;
function hintFor(DEFAULT_COMMAND: string, fields = {}, variables = {}, canRunHere = true) {
  const task = { exitCode: 127, node: "otter", defaultEnv: { DEFAULT_COMMAND }, ...fields };
  const own = findOwnProgram(task, { PATH, ...variables });
  return own && ownProgramHint(task, own, canRunHere);
}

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

test.each([127, 1])("if no node has the directory, code %i names the node instead", (exitCode) => {
  const hint = hintFor("torchrun", { exitCode }, { VIRTUAL_ENV: prefix }, false);
  expect(hint).toMatch(/install .* on otter/);
  expect(hint).not.toContain("--here");
});
