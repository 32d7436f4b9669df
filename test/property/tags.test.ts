/**
 * Goal: a worker may run a task exactly where it has every tag of it, letter for letter, and what
 * it lacks is named.
 * Method: fast-check against what a task's tags add to a worker's, with tags that are easily taken
 * for each other. BLANKET_RUNS says how many cases are tried.
 */
import { assert, constantFrom, property, uniqueArray } from "fast-check";
import { expect, it } from "vitest";

import { hasTags, missingTags } from "../../src/core/placement/eligible.ts";

const runs = { numRuns: Number(process.env["BLANKET_RUNS"] ?? 300) };
const anyTag = constantFrom("gpu", "GPU", "gpu2", "os", "os:linux", "linux", "constructor");

it("matches a task's tags where they are a subset of a worker's, and names the rest", async () => {
  await assert(
    property(uniqueArray(anyTag, { maxLength: 4 }), uniqueArray(anyTag), (needed, offered) => {
      const has = new Set(offered);
      const lacking = [...new Set([...offered, ...needed])].slice(offered.length);
      expect(hasTags(needed, has)).toBe(lacking.length === 0);
      expect(missingTags(needed, has)).toEqual(lacking);
    }),
    runs,
  );
});
