/**
 * Goal: `slots` is read exactly or refused, the slot controller stays in its range and settles, and
 * a type that fails equally often everywhere almost never causes a fence.
 * Method: fast-check, and a seeded stream of results. BLANKET_RUNS says how many cases are tried.
 */
import * as fc from "fast-check";
import { expect, it } from "vitest";

import { readSlots } from "../../src/config/read-setting.ts";
import { type BreakerInput, closedBreaker, stepBreaker } from "../../src/core/health/breaker.ts";
import { startSlotController, stepSlotController } from "../../src/core/health/slot-controller.ts";
import type { NodeId } from "../../src/core/ids.ts";
import { limits } from "../../src/core/limits.ts";
import { createChance } from "../support/chance.ts";

const runs = {
  numRuns: Number(process.env["BLANKET_RUNS"] ?? 200),
  seed: Number(process.env["BLANKET_SEED"] ?? 7),
};

it("reads a range of slots, or refuses it with the key and an example", async () => {
  const end = fc.oneof(
    fc.integer({ min: -2, max: 9 }),
    fc.constantFrom(1_024, 1_025, 1.5, "", "x"),
  );
  await fc.assert(
    fc.property(end, end, (min, max) => {
      const read = () => readSlots(`auto:${min}-${max}`, "--slots");
      const areWhole = Number.isInteger(min) && Number.isInteger(max);
      const isValid = areWhole && min >= 0 && min <= max && max >= 1 && max <= 1_024;
      if (isValid) expect(read()).toEqual({ min, max });
      else expect(read).toThrow(/^--slots is .*auto:1-6/);
    }),
    runs,
  );
});

it("keeps the slots in their range, and settles under a steady load", async () => {
  const load = fc.record({
    cpus: fc.constant(8),
    otherCpus: fc.double({ min: 0, max: 8, noNaN: true }),
    availableBytes: fc.nat(100),
    totalBytes: fc.constant(100),
  });
  await fc.assert(
    fc.property(fc.nat(4), fc.nat(30), fc.array(load), load, (min, more, loads, steady) => {
      let state = startSlotController(min, min + more);
      const seen = [...loads, ...Array(20).fill(steady)].map((each) => {
        state = stepSlotController(state, each);
        return state.current;
      });
      expect(seen.filter((slots) => slots < min || slots > min + more)).toEqual([]);
      expect(new Set(seen.slice(-10)).size).toBe(1);
      expect(state.reason === "").toBe(state.current === min + more);
    }),
    runs,
  );
});

it("rarely fences a node for a type that fails 30 % of the time on every node", () => {
  const chance = createChance(runs.seed);
  const marks = ["work"];
  let breaker = closedBreaker;
  let fences = 0;
  for (let now = 0; now < 100_000; now += 1) {
    const node = chance.pick(["here", "otter", "badger"]) as NodeId;
    const kinds =
      node === "here" ? ["ran-here", "failed-here"] : ["succeeded-elsewhere", "failed-elsewhere"];
    const input = { kind: kinds[Number(chance.holds(0.3))], node, marks } as BreakerInput;
    const next = stepBreaker(breaker, input, now) ?? closedBreaker;
    if (next.isFenced && !breaker.isFenced) fences += 1;
    breaker = next;
  }
  expect(fences).toBeLessThanOrEqual(5);
});

it("remembers the results of no more nodes than a cluster can have", () => {
  let breaker = closedBreaker;
  for (let number = 0; number < 600; number += 1) {
    for (const node of ["permanent", `temporary-${number}`] as NodeId[])
      breaker = stepBreaker(breaker, { kind: "failed-elsewhere", node }, 0);
  }
  expect(breaker.peers.size).toBe(limits.membersMax);
  expect(breaker.peers.get("permanent" as NodeId).failures).toBe(600);
});
