import { expect, it } from "vitest";

import { createFrameOrder } from "../../../../src/engine/replication/frame-order.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";

function setUp() {
  const clock = createManualClock();
  const seen = [];
  const order = createFrameOrder(clock, {
    frame: (_, { number }, isLate) => void seen.push(isLate ? `late ${number}` : number),
    missed: (_, count) => void seen.push(`missed ${count}`),
  });
  const receive = (boot, ...numbers) => {
    for (const number of numbers) order.receive("ada", { kind: "news", boot, number, deltas: [] });
  };
  return { clock, seen, order, receive };
}

it("delivers frames that overtook each other in order, without reporting a gap", () => {
  const { clock, seen, receive } = setUp();
  receive(1, 5, 8, 7, 6);
  clock.advance(1_000);
  expect(seen).toEqual([5, 6, 7, 8]);
});

it("reports a gap that lasts, and marks the frame as late if it still arrives", () => {
  const { clock, seen, receive } = setUp();
  receive(1, 1, 4, 5);
  expect(seen).toEqual([1]);
  clock.advance(250);
  receive(1, 2, 6);
  expect(seen).toEqual([1, "missed 2", 4, 5, "late 2", 6]);
});

it("starts again with each boot of the sender", () => {
  const { seen, receive } = setUp();
  receive(1, 40);
  receive(2, 1);
  receive(1, 41);
  receive(2, 2);
  expect(seen).toEqual([40, 1, "late 41", 2]);
});

it("does not wait for the frames of a node without gossip", () => {
  const { seen, receive } = setUp();
  receive(undefined, 1, 3);
  expect(seen).toEqual([1, "missed 1", 3]);
});

it("holds a bounded number of frames, and none once the sender is forgotten", () => {
  const { seen, order, receive } = setUp();
  receive(1, 1, ...Array.from({ length: 257 }, (_, index) => index + 3));
  expect(seen).toHaveLength(259);
  receive(1, 300);
  order.forget("ada");
  expect(seen.at(-1)).toBe(300);
});
