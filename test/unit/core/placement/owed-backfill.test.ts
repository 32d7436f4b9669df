/** Goal: a short task does not lose kept room while its victims stop. Method: one plan. */
import { expect, it } from "vitest";

import { hostWith, withArrivals } from "../../../../src/core/placement/host.ts";
import { planPlacements } from "../../../../src/core/placement/plan.ts";

const needing = (cpus) => ({ type: "a", tags: [], resources: { cpus } });
const idle = { capacity: { cpus: 2_000 }, used: {} };
const limit = { timeoutMs: 100_000, graceMs: 10_000 };
const host = withArrivals(hostWith({ id: "n", idle, slots: [{ tags: new Set(), count: 4 }] }, []), [
  { id: "running", priority: 0, needs: needing(1_000), limit, startedAt: 0 },
]);
const large = { id: "large", owner: "ada", priority: 1, createdAt: 0, needs: needing(2_000) };
const short = { ...large, id: "short", priority: 0, needs: needing(1_000) };

it.each([
  [9_000, [], ["short"]],
  [15_000, [], []],
  [15_000, ["short"], ["short"]],
  [30_000, ["short"], []],
])("at %d ms, with victims for %j, it starts %j", (now, owed, started) => {
  const { starts } = planPlacements({
    hosts: [host],
    queues: [[large], [short]],
    termsOf: () => ({ nodes: ["n"], limit: { ...limit, timeoutMs: 70_000 } }),
    shares: () => 0,
    turns: new Set(),
    owed: new Set(owed),
    kept: new Map(),
    now,
  });
  expect(starts.map(({ task }) => task.id)).toEqual(started);
});
