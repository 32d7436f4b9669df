/**
 * Goal: a layered map behaves like a copied `Map`, and no update changes an earlier version.
 * Method: random updates, applied to both.
 */
import * as fc from "fast-check";
import { expect, it } from "vitest";

import { changedKeys, withEntry } from "../../src/core/membership/layered-map.ts";

type Version = ReadonlyMap<number, { readonly step: number }>;

it("a layered map equals a copied Map in every version, and lists the changed keys", async () => {
  const updates = fc.array(fc.nat(90), { minLength: 150, maxLength: 200 });
  const property = fc.property(updates, fc.nat(40), (keys, distance) => {
    const versions: [Version, Version][] = [[new Map(), new Map()]];
    for (const [step, key] of keys.entries()) {
      const [layered, copied] = versions[step] as [Version, Version];
      const value = { step };
      versions.push([withEntry(layered, key, value), new Map(copied).set(key, value)]);
    }
    for (const [index, [layered, copied]] of versions.entries()) {
      const from = Math.max(0, index - distance);
      const [earlier] = versions[from] as [Version, Version];
      expect(contents(layered)).toBe(contents(copied));
      expect(
        changedKeys(earlier, layered)
          .toSorted((a, b) => a - b)
          .join(),
      ).toBe([...new Set(keys.slice(from, index))].toSorted((a, b) => a - b).join());
    }
  });
  await fc.assert(property, { numRuns: 5 });
});

function contents(map: Version): string {
  return JSON.stringify([map.size, [...map], [...map.keys()], [...map.values()], map.get(7)]);
}
