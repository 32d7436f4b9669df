import { setImmediate as nextTurn } from "node:timers/promises";

import { expect, it } from "vitest";

import { createTurnGate } from "../../../../src/adapters/http-fastify/admission/turn-gate.ts";

/** Sends 40 callers through a gate, and returns how many passed in each turn, in order. */
async function passedPerTurn(msPerCaller) {
  const passed = [];
  const clock = { monotonic: () => passed.length * msPerCaller };
  const gate = createTurnGate(clock, { min: 2, max: 16 });
  for (let caller = 0; caller < 40; caller += 1) {
    void Promise.resolve(gate()).then(() => passed.push(caller));
  }
  await Promise.resolve();
  const counts = [passed.length];
  while (passed.length < 40) {
    const before = passed.length;
    await nextTurn();
    counts.push(passed.length - before);
  }
  expect(passed).toEqual([...Array(40).keys()]);
  return counts;
}

it("lets the maximum pass in each short turn", async () => {
  expect(await passedPerTurn(0)).toEqual([16, 16, 8]);
});

it("lets fewer pass after a long turn, but never less than the minimum", async () => {
  expect(await passedPerTurn(1_000)).toEqual([16, ...Array(12).fill(2)]);
});
