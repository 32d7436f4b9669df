/** Goal: a split list stays sorted and keeps its front filled. Method: compare it with a set. */
import { array, assert, nat, property } from "fast-check";
import { expect, test } from "vitest";

import { createSplitList } from "../../src/core/placement/split-list.ts";

const ascending = (a: number, b: number) => a - b;

test("insertions and removals in any order", async () => {
  await assert(
    property(array(nat(30), { maxLength: 80, size: "max" }), (values) => {
      const [list, model] = [createSplitList(ascending, 2), new Set<number>()];
      for (const value of values) {
        expect(list.remove(value)).toBe(model.has(value));
        if (!model.delete(value)) {
          model.add(value);
          list.insert(value);
        }
        expect([...list.front, ...list.rest]).toEqual([...model].toSorted(ascending));
        expect(list.front.length).toBeGreaterThanOrEqual(Math.min(2, list.size()));
      }
    }),
  );
});
