import { expect, test } from "vitest";

import { createGoneNumbers } from "../../../../src/engine/replica/gone-numbers.ts";

const task = (seq: number) => ({ origin: "node-1", boot: 1, seq });

test("a deletion writes a small row, however many tasks stay between the deleted ones", () => {
  const gone = createGoneNumbers();
  const stored = new Map();
  for (let seq = 2; seq <= 60_000; seq += 2) {
    const { key, value } = gone.add(task(seq));
    stored.set(key, value);
  }
  expect(Math.max(...stored.values().map((boots) => boots[1].length))).toBeLessThanOrEqual(4_096);
  const restarted = createGoneNumbers();
  for (const [key, value] of stored) restarted.load(key, value);
  const numbers = Array.from({ length: 60_001 }, (_, index) => index + 1);
  expect(numbers.filter((seq) => restarted.has(task(seq)) !== (seq % 2 === 0))).toEqual([]);
});
