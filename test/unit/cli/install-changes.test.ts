/** Goal: the installer never takes a file that it cannot read for one that is missing. */
import { join } from "node:path";

import { expect, it } from "vitest";

import { createChanges } from "../../../src/cli/install/on-host/changes.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

it("skips the removal only of a file that does not exist", async () => {
  const directory = await tempDirectory();
  const changes = createChanges();
  changes.remove(join(directory, "missing"));
  expect(changes.any()).toBe(false);
  expect(() => changes.remove(directory)).toThrow(/EISDIR/);
});
