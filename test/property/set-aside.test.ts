/**
 * Goal: setting tasks aside changes no start. Method: tasks come, start and end on random nodes,
 * and each plan is compared with one of all tasks.
 */
import { expect, test } from "vitest";

import { hostWith, withArrivals, without } from "../../src/core/placement/host.ts";
import { planPlacements } from "../../src/core/placement/plan.ts";
import { createSetAside } from "../../src/core/placement/set-aside.ts";
import { createChance } from "../support/chance.ts";

const hourMs = 3_600_000;
const cards = ["0", "1", "2", "3"].map((id) => ({ id }));
const idle = { capacity: { gpus: 4, cpus: 16, seats: 2 }, used: {}, gpus: { cards } };
const sizes = [
  { cpus: 1 },
  { cpus: 6 },
  { seats: 1, cpus: 1 },
  ...[1, 2, 4].flatMap((gpus) => [{ gpus }, { gpus, cpus: 1 }, { gpus, cpus: 4 }]),
];

function live(seed: number): number {
  const chance = createChance(seed);
  const nodes = ["a", "b", "c"].slice(0, 1 + chance.below(3));
  const slots = [{ tags: new Set(), count: 12 }];
  const hosts = new Map(nodes.map((id) => [id, hostWith({ id, idle, slots }, [])]));
  const waiting = new Set();
  const setAside = createSetAside();
  let kept = new Map();
  let leftOut = 0;

  function submit(createdAt: number): void {
    const needs = { type: "t", tags: [], resources: chance.pick(sizes) };
    waiting.add({
      id: `task-${createdAt}`,
      createdAt,
      owner: "ada",
      priority: Number(chance.holds(0.1)),
      needs: chance.holds(0.05) ? { ...needs, preemptible: true } : needs,
      limit: { timeoutMs: 48 * hourMs, graceMs: 0 },
      nodes: chance.holds(0.8) ? nodes : [chance.pick(nodes)],
    });
  }
  function end(host, attempts): void {
    hosts.set(host.id, without(host, attempts));
    for (const { reserved } of attempts) setAside.wake(Object.keys(reserved.amounts));
  }
  function carryOut({ task, node, victims }): void {
    end(hosts.get(node), victims);
    const arrival = { ...task, startedAt: 0, isPreemptible: task.needs.preemptible };
    hosts.set(node, withArrivals(hosts.get(node), [arrival]));
    waiting.delete(task);
    setAside.wake(Object.keys(task.needs.resources));
  }
  const inputWith = (tasksOf) => ({
    hosts: [...hosts.values()],
    queues: [...waiting].map(tasksOf),
    shares: () => 0,
    termsOf: (task) => ({ nodes: task.nodes, limit: task.limit }),
    kept,
    turns: new Set(),
    now: hourMs,
  });

  for (let step = 0; step < 80; step += 1) {
    const host = hosts.get(chance.pick(nodes));
    const isArrival = chance.holds(0.7);
    if (isArrival) submit(step);
    else if (host.occupants.length > 0) end(host, [chance.pick(host.occupants)]);
    const all = planPlacements(inputWith((task) => [task]));
    // The engine makes a plan for each new queue, and otherwise only for a task that is not aside.
    if (!isArrival) expect(all.starts.filter(({ task }) => setAside.has(task))).toEqual([]);
    const { plan } = setAside.plan(() => inputWith((task) => setAside.select(task, () => [task])));
    expect(plan.starts, `seed ${seed}, step ${step}`).toEqual(all.starts);
    kept = plan.keeps;
    leftOut += all.reached.length - plan.reached.length;
    if (plan.starts.length > 0) carryOut(plan.starts[0]);
  }
  return leftOut;
}

test("a plan without the tasks that are set aside has the same starts", () => {
  const leftOut = Array.from({ length: 12 }, (_, seed) => live(seed));
  expect(Math.max(...leftOut)).toBeGreaterThan(100);
});
