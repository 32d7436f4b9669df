/** The fields and references of list submissions, with generated input. */
import {
  array,
  assert,
  constantFrom,
  dictionary,
  jsonValue,
  nat,
  oneof,
  property,
} from "fast-check";
import { expect, it } from "vitest";

import { parseArray } from "../../src/contract/rest/group-fields.ts";
import type { BlanketError } from "../../src/core/errors.ts";
import { listItemOf, planList } from "../../src/core/input/task-list.ts";

const runs = {
  numRuns: Number(process.env["BLANKET_RUNS"] ?? 300),
};

const listOf = (edges: readonly (readonly number[])[]) =>
  edges.map((targets, index) =>
    listItemOf(`item ${index}`, { name: `n${index}`, after: targets.map((one) => `n${one}`) }),
  );

it("orders every item after its dependencies, or names a real cycle", async () => {
  const graphs = array(array(nat(9), { maxLength: 2 }), { maxLength: 8 });
  await assert(
    property(graphs, (edges) => {
      let order: readonly number[];
      try {
        order = planList(listOf(edges)).order;
      } catch (error) {
        const places = (error as BlanketError).details["items"] as string[];
        const cycle = places.map((place) => Number(place.slice("item ".length)));
        return cycle.every((from, at) => edges[from].includes(cycle[(at + 1) % cycle.length]));
      }
      expect(order.toSorted((a, b) => a - b)).toEqual([...edges.keys()]);
      return edges.every((targets, from) =>
        targets.every((to) => order.indexOf(to) <= order.indexOf(from)),
      );
    }),
    runs,
  );
});

it("orders a chain of 50,000 that is written backwards", () => {
  const { order } = planList(listOf(Array.from({ length: 50_000 }, (_, index) => [index + 1])));
  expect([order[0], order.at(-1)]).toEqual([49_999, 0]);
});

it("parses any array field, or refuses it with FIELD_INVALID", async () => {
  const names = ["range", "matrix", "items", "each", "uploads", "everyNode", "maxParallel"];
  const fields = dictionary(constantFrom(...names), jsonValue(), { maxKeys: 2 });
  await assert(
    property(oneof(fields, jsonValue()), (given) => {
      try {
        parseArray(given, {});
      } catch (error) {
        expect(error).toMatchObject({ code: "FIELD_INVALID" });
      }
    }),
    runs,
  );
});
