import { expect, test } from "vitest";

import { overlaps, staysOf } from "../../../../src/core/data/damaged-reads.ts";
import type { NodeId } from "../../../../src/core/ids.ts";
import type { TaskRecord } from "../../../../src/core/record/record.ts";

/** Its first attempt began on a at 10 and was lost. The second ran on b from 30 to 40. */
const ended = {
  started: { 1: { node: "a", at: 10 }, 2: { node: "b", at: 30 } },
  ended: {},
  decided: { value: { phase: "CLOSED", outcome: { at: 40 } } },
};
const running = { ...ended, decided: { value: { phase: "CLAIMED" } } };
const continued = { ...ended, checkpoint: {} };

test.each([
  ["during its attempt", ended, "b", 35, 50, true],
  ["found before it started", ended, "b", 0, 29, false],
  ["intact after its end", ended, "b", 41, 50, false],
  ["while it still runs", running, "b", 41, 50, true],
  ["on the node of an attempt that left nothing", ended, "a", 0, 50, false],
  ["on the node that made its checkpoint", continued, "a", 0, 50, true],
  ["there, after it had moved", continued, "a", 31, 50, false],
])("damage %s", (_, record, node, from, to, isMarked) => {
  const damage = { node: node as NodeId, from, to, path: "x" };
  const stays = staysOf(record as unknown as TaskRecord);
  expect(stays.some((stay) => overlaps(stay, damage))).toBe(isMarked);
});
