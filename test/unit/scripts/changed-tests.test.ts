/** Goal: `npm run test:changed` never passes because its table selects nothing. */
import { existsSync, globSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { mappedPaths, selectTests } from "../../../scripts/ci/changed-tests.ts";
import { checkout } from "../../support/fault-tree.ts";

test("every path of the table exists, and so does each of its tests", () => {
  expect(mappedPaths.filter((path) => !existsSync(join(checkout, path)))).toEqual([]);
  const files = globSync("test/**/*.{test.ts,py}", { cwd: checkout });
  const { tests } = selectTests(mappedPaths);
  expect(tests.filter((start) => !files.some((file) => file.startsWith(start)))).toEqual([]);
});

test("a test file selects itself, and a source file its closest row", () => {
  const { tests, unmapped } = selectTests(["test/e2e/edit.test.ts", "src/cli/top/frame.ts"]);
  expect(tests).toEqual(expect.arrayContaining(["test/e2e/edit.test.ts", "test/e2e/cli/top."]));
  expect(tests).not.toContain("test/e2e/cli/");
  expect(unmapped).toEqual([]);
});

test("a file without a row is reported", () => {
  const shared = ["src/core/ids.ts", "test/support/node.ts", "package.json"];
  expect(selectTests([...shared, "src/web/main.tsx"]).unmapped).toEqual(shared);
});
