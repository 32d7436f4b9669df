import { expect, test } from "vitest";

import { overlapsIncluded, stepRulesOf } from "../../../../src/core/rights/step-rules.ts";

test.each([
  ["lib", "lib/run.py", true],
  ["lib", "run.py", false],
  ["lib/", "run.py", true],
  ["lib/.", "run.py", true],
  ["lib/*.py", "run.py", true],
  ["lib/*.py", "data.csv", false],
])("with %s included, an upload to %s overlaps: %s", (glob, path, overlaps) => {
  expect(overlapsIncluded(stepRulesOf({ files_to_include: [[glob]] }), path)).toBe(overlaps);
});
