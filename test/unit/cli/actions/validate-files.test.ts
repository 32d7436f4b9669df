/**
 * Goal: type files are checked without a node, with the result that a node would have.
 * Method: real files in a temporary directory.
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { validateFiles } from "../../../../src/cli/validate/validate-files.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

test("checks a file, or every type file in a directory", async () => {
  const directory = await tempDirectory();
  expect(() => validateFiles(directory)).toThrow("no .toml files");
  expect(() => validateFiles(join(directory, "a.toml"))).toThrow("does not exist");
  for (const file of ["a.toml", "b c.toml", "d.toml.txt", "notes.md"]) {
    writeFileSync(join(directory, file), 'command = "true"');
  }
  writeFileSync(join(directory, "e.toml"), 'command = "true"\ntimout = 1');
  expect(validateFiles(join(directory, "a.toml"))).toMatchObject([{ name: "a", valid: true }]);
  expect(validateFiles(directory)).toMatchObject([
    { name: "a", valid: true },
    { name: "b c", valid: false },
    { name: "d.toml.txt", valid: false },
    { name: "e", valid: false, problems: [{ line: 2, key: "timout" }] },
  ]);
});
