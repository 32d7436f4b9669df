/**
 * Goal: the table finds, orders and lists ids as a plain set would, whatever was added and removed.
 * Method: fast-check against a set. Many ids start alike, and some are not UUIDs.
 */
import { array, assert, constantFrom, nat, oneof, property, stringMatching } from "fast-check";
import { expect, it } from "vitest";

import type { TaskId } from "../../src/core/ids.ts";
import { createIdTable } from "../../src/core/reconcile/id-table.ts";

const uuid = stringMatching(/^[07f]{2}0{5}[08]-[08]0{3}-80{3}-[8b]0{3}-[0f]0{10}[01]$/);
const other = constantFrom("a", "7f", "7F000000-0000-8000-8000-000000000000", "0".repeat(36));
const anyIds = oneof(
  array(uuid, { maxLength: 200, size: "max" }),
  array(oneof(uuid, other), { maxLength: 80, size: "max" }),
);

it("behaves like a set of ids", async () => {
  await assert(
    property(anyIds, nat(36), (toggled, digits) => {
      const table = createIdTable();
      const model = new Set<TaskId>();
      for (const id of toggled as TaskId[]) {
        expect(table.find(id) >= 0).toBe(model.has(id));
        if (model.delete(id)) table.remove(table.find(id));
        else model.add(table.idAt(table.add(id)));
      }
      const sorted = [...model].toSorted();
      expect(table.size()).toBe(model.size);
      for (const prefix of ["", "7", "x", toggled[0]?.slice(0, digits) ?? ""]) {
        const found = [...table.withPrefix(prefix)].toSorted(table.compare).map(table.idAt);
        expect(found).toEqual(sorted.filter((id) => id.startsWith(prefix)));
      }
    }),
  );
});
