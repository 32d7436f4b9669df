import { expect, it } from "vitest";

import { byTick, scaleTop } from "../../../src/web/pages/schedules/run-chart.ts";

const run = (tick: number, created: number) => ({
  scheduledAt: new Date(tick).toISOString(),
  createdAt: new Date(created).toISOString(),
});

it("puts a retry next to the run that it repeats", () => {
  const [first, second, retry] = [run(1, 1), run(2, 2), run(1, 3)];
  expect([retry, second, first].toSorted(byTick)).toEqual([second, retry, first]);
});

it("ends the scale at twice a round duration", () => {
  expect([0, 7, 250, 61_000].map(scaleTop)).toEqual([2, 10, 400, 120_000]);
});
