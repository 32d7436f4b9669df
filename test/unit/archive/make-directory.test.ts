import { join } from "node:path";

import { expect, test } from "vitest";

import { makeDirectory } from "../../../src/archive/make-directory.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

test("concurrent calls share their missing parents", async () => {
  const parent = join(await tempDirectory(), "site/1/inner");
  const made = ["a", "b", "c", "d"].map((name) => makeDirectory(join(parent, name)));
  expect(await Promise.all(made)).toEqual([true, true, true, true]);
});
