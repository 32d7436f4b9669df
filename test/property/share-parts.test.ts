/**
 * Goal: sharing never changes a value, not even the order of its keys, and equal parts are shared.
 * Method: fast-check, with JSON values from so few keys and leaves that many parts are equal.
 */
import { anything, array, assert, constantFrom, property, tuple } from "fast-check";
import { expect, it } from "vitest";

import { createShareParts } from "../../src/engine/replica/share-parts.ts";

const anyPart = anything({
  key: constantFrom("0", "a", "b"),
  values: [constantFrom(1, "1", null)],
  maxKeys: 2,
  maxDepth: 3,
});

it("leaves every value as it was", async () => {
  await assert(
    property(array(tuple(constantFrom("x", "y"), anyPart)), (entries) => {
      const shareParts = createShareParts();
      const text = JSON.stringify(entries);
      const copies = JSON.parse(text) as [string, unknown][];
      for (const copy of copies) shareParts(copy[0], copy);
      expect(JSON.stringify(copies)).toBe(text);
    }),
  );
});

it("shares the equal parts of values that differ", () => {
  const shareParts = createShareParts();
  const [first, second] = [1, 2].map((id) => ({ id, spec: { id, tags: ["gpu"] } }));
  shareParts("one", first ?? {});
  shareParts("other", second ?? {});
  expect(second?.spec.tags).toBe(first?.spec.tags);
});
