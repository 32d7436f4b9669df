/** Goal: the right node keeps room for a large task. Method: single plans for two busy nodes. */
import { expect, it } from "vitest";

import { idleHosts } from "../../../../scripts/bench/placement/hosts.ts";
import { noTimeLimit, withArrivals } from "../../../../src/core/placement/host.ts";
import { planPlacements } from "../../../../src/core/placement/plan.ts";

const hourMs = 3_600_000;
const now = 1_000 * hourMs;
const needing = (resources) => ({ type: "t", tags: [], resources });

const running = (count: number, resources, ageHours: number, timeoutHours = Infinity) =>
  Array.from({ length: count }, (_, index) => ({
    id: `${Object.keys(resources).join()}-${index}`,
    priority: 0,
    needs: needing(resources),
    limit: { timeoutMs: timeoutHours * hourMs, graceMs: 0 },
    startedAt: now - ageHours * hourMs,
  }));

function keepersAmong(attempts, kept = new Map()): readonly string[] {
  const hosts = idleHosts({ nodes: 2, gpusPerNode: 4 }, 8, { cpus: 8_000 }).map((host, index) =>
    withArrivals(host, attempts[index]),
  );
  const { keeps } = planPlacements({
    hosts,
    queues: [[{ id: "large", priority: 0, createdAt: now, needs: needing({ gpus: 4 }) }]],
    shares: () => 0,
    termsOf: () => ({ nodes: hosts.map(({ id }) => id), limit: noTimeLimit }),
    kept,
    turns: new Set(),
    now,
  });
  return [...keeps.keys()];
}

const fourYoung = running(4, { gpus: 1 }, 1);
const oneOlder = running(1, { gpus: 4 }, 2);

it.each([
  ["one attempt in the way, not four that are a little younger", fourYoung, oneOlder],
  ["four young attempts, not one that has run for weeks", running(1, { gpus: 4 }, 500), fourYoung],
  [
    "four attempts that time out soon, not one that may run for a day",
    running(1, { gpus: 4 }, 0, 24),
    running(4, { gpus: 1 }, 3, 4),
  ],
  [
    "one attempt in the way, however many others run there",
    fourYoung,
    [...oneOlder, ...running(6, { cpus: 1_000 }, 0)],
  ],
])("keeps the node with %s", (_, worse, better) => {
  expect(keepersAmong([worse, better])).toEqual(["node-1"]);
});

it("settles two announcements by the likely ends alone, as older nodes do", () => {
  const choice = { id: "large", dueAt: now + hourMs, hasTurn: false };
  const kept = new Map(["node-0", "node-1"].map((node) => [node, choice]));
  expect(keepersAmong([oneOlder, fourYoung], kept)).toEqual(["node-1"]);
});
