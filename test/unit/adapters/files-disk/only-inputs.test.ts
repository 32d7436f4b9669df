import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { listInputs, saveInputs } from "../../../../src/adapters/files-disk/inputs/input-list.ts";
import { hasOnlyInputs } from "../../../../src/adapters/files-disk/inputs/only-inputs.ts";
import { inputListPath } from "../../../../src/adapters/files-disk/live-files.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

test.each([
  ["a log", (root) => writeFileSync(join(root, "blanket.stdout.log"), "x"), true],
  ["a new file beside an input", (root) => writeFileSync(join(root, "in/b"), ""), false],
  ["a hidden file", (root) => writeFileSync(join(root, ".model"), ""), false],
  ["a changed input", (root) => appendFileSync(join(root, "in/a"), "x"), false],
  ["a directory with a log's name", (root) => mkdirSync(join(root, "blanket.progress")), false],
  ["a cut list of inputs", (root) => writeFileSync(inputListPath(root), '["pla'), false],
])("%s", async (_, change, expected) => {
  const root = join(await tempDirectory(), "task");
  mkdirSync(join(root, "in"), { recursive: true });
  mkdirSync(join(inputListPath(root), ".."), { recursive: true });
  writeFileSync(join(root, "in/a"), "input");
  await saveInputs(root, await listInputs(root, new Map()));
  change(root);
  expect(hasOnlyInputs(root)).toBe(expected);
});
