import { expect, it, vi } from "vitest";

import { afterGrace, createLagMeter } from "../../../../src/core/peer/lag.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";

it("sees no lag in one stall, however many timers it delays", () => {
  const meter = createLagMeter();
  for (let timer = 0; timer < 10; timer += 1) meter.fired(timer * 1_000, 3_600_000 + timer);
  expect(meter.lagMs(3_600_010)).toBe(0);
});

it("sees a lag in repeated delays, and forgets it", () => {
  const meter = createLagMeter();
  const lags = [900, 400, 2_000, 50].map((lateMs, at) => {
    meter.fired(at * 3_000, at * 3_000 + lateMs);
    return meter.lagMs(at * 3_000 + lateMs);
  });
  expect([...lags, meter.lagMs(30_000)]).toEqual([0, 0, 300, 300, 0]);
});

it.each([
  [0, 1_000],
  [100, 4_000],
  [10_000, 61_000],
])("with a lag of %i ms that begins later, a wait of 1 s takes %i ms", async (lagMs, totalMs) => {
  const clock = createManualClock();
  const act = vi.fn<() => void>();
  afterGrace(clock, 1_000, act);
  clock.lagMs = () => lagMs;
  await clock.run(totalMs - 1);
  expect(act).not.toHaveBeenCalled();
  await clock.run(1);
  expect(act).toHaveBeenCalledOnce();
});
