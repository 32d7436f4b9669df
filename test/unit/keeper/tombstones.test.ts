/**
 * Goal: an attempt whose end is stored is not started again, until its id may stand for another
 * task.
 * Method: the keeper's memory of them alone, with a clock that the test sets.
 */
import { expect, it } from "vitest";

import type { TaskId } from "../../../src/core/ids.ts";
import { limits } from "../../../src/core/limits.ts";
import { createTombstones } from "../../../src/keeper/tombstones.ts";

const id = "00000000-0000-8000-8000-0000000000a1" as TaskId;
const dayMs = 24 * 3_600_000;

it("an acknowledged attempt is known for days, and no longer than a key's task stays", () => {
  let now = 0;
  const forgotten = createTombstones([{ id, attempt: 7 }], () => now);
  forgotten.add({ id, attempt: 1 });
  now = 5 * dayMs;
  expect([1, 2, 7].map((attempt) => forgotten.has({ id, attempt }))).toEqual([true, false, true]);
  const next = createTombstones(forgotten.all(), () => now);
  now = limits.retentionMs;
  expect(next.has({ id, attempt: 1 })).toBe(false);
});
