/** Goal: a changed script shows only its changed lines, whatever its size. Method: examples. */
import { expect, test } from "vitest";

import { diffTypes } from "../../../src/core/task-type/type-diff.ts";

function diff(before: readonly string[], after: readonly string[]) {
  const type = (lines: readonly string[]) => ({
    document: { command: lines.join("\n") },
    includes: [],
  });
  return diffTypes(type(before), type(after));
}

test("unchanged lines between two changes are left out", () => {
  expect(diff(["a", "b", "c", "d"], ["x", "b", "c"])).toEqual([
    "~ command",
    "-   a",
    "+   x",
    "-   d",
  ]);
});

test("a script with too many changes is shown whole", () => {
  const lines = Array.from({ length: 20_000 }, (_unused, at) => String(at));
  expect(diff(lines, lines.toReversed())).toHaveLength(1 + 2 * lines.length);
});
