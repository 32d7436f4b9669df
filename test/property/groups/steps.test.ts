/**
 * Goal: steps are sorted after their needs, or a real cycle is named; and no step table can throw.
 * Method: fast-check over random graphs, and over any values under the keys of a step.
 */
import * as fc from "fast-check";
import { expect, it } from "vitest";

import { parseTaskType, relaxTaskType } from "../../../src/contract/task-type/file.ts";
import { stepSchema } from "../../../src/contract/task-type/step-schema.ts";

const runs = { numRuns: Number(process.env["BLANKET_RUNS"] ?? 500) };
const names = ["a", "b", "c", "d", "e", "f"];

it("sorts steps after their needs, or names a cycle", async () => {
  const anyNeeds = fc.oneof(fc.constant([]), fc.subarray(names, { maxLength: 2 }));
  await fc.assert(
    fc.property(fc.array(anyNeeds, { minLength: 6, maxLength: 6 }), (lists) => {
      const needsOf = (name: string): readonly string[] => lists[names.indexOf(name)] ?? [];
      const tables = names.map((name) => [name, { command: "x", needs: needsOf(name) }]);
      const reading = parseTaskType("flow", { steps: Object.fromEntries(tables) });
      if (reading.kind === "problems") {
        const cycle = /cycle: (.*);/.exec(reading.problems[0]?.message ?? "")?.[1] ?? "";
        const path = cycle.split(" needs ");
        expect(path.length).toBeGreaterThan(1);
        expect(path.at(-1)).toBe(path[0]);
        expect(path.slice(1).every((need, n) => needsOf(path[n] ?? "").includes(need))).toBe(true);
        return;
      }
      const isSorted = (order: readonly string[]) =>
        order.every((name, n) => needsOf(name).every((need) => order.indexOf(need) < n));
      const order = (reading.type.steps ?? []).map(({ name }) => name);
      expect(isSorted(order)).toBe(true);
      expect(isSorted(names) ? order : order.toSorted()).toEqual(names);
    }),
    runs,
  );
});

it("reads a step, or names the key that is wrong", async () => {
  const anyValue = fc.oneof(
    fc.constantFrom<unknown>(
      "a",
      "1-3",
      "/x/{{.A}}",
      2,
      ["a"],
      { step: "a", file: "f" },
      { A: [1] },
    ),
    fc.jsonValue({ maxDepth: 2 }),
  );
  const anyKeys = fc.dictionary(fc.constantFrom(...Object.keys(stepSchema.properties)), anyValue, {
    maxKeys: 3,
  });
  await fc.assert(
    fc.property(anyKeys, (keys) => {
      const steps = { a: { command: "x" }, b: { wait_for: "x", ...keys } };
      const reading = parseTaskType("flow", relaxTaskType({ steps }));
      const problems = reading.kind === "problems" ? reading.problems : [];
      expect(problems.filter(({ key = "steps." }) => !key.startsWith("steps."))).toEqual([]);
    }),
    runs,
  );
});
