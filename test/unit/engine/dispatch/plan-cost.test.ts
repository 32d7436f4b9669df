/**
 * Goal: waiting tasks that lack a card cost other tasks few plans, and still start at once.
 * Method: a node in virtual time. A plan reads the grace period of each task that it looks at.
 */
import { expect, it, onTestFinished, vi } from "vitest";

import { typeOf } from "../../../sim/types.ts";
import { range, startGroupCluster } from "../../../support/group-cluster.ts";

const timeoutMs = 48 * 3_600_000;
const capacity = { amounts: { gpus: 4, cpus: 64_000 }, gpus: ["0", "1", "2", "3"] };
const sizes = Array.from({ length: 40 }, (_, index) => ({ gpus: 1, cpus: 1_000 + index }));
const caps = [{}, { gpusPerOwner: 4 }];

/** One card is free, and kept for the large task. The small ones come as a list. */
async function startCrowded(cap = {}) {
  const types = ["plain", "contested"];
  const cluster = await startGroupCluster(["otter"], { slots: 8, capacity, types, ...cap });
  const { script, job, at, pass } = cluster;
  script.holder = script.large = script.small = { runMs: timeoutMs };
  script.quick = { runMs: 1 };
  const holder = await job("holder", { resources: { gpus: 3 }, timeoutMs, owner: "ada" });
  const large = await job("large", { resources: { gpus: 4 }, timeoutMs, priority: 1, owner: "bo" });
  const looks = vi.spyOn(typeOf("contested"), "killGraceMs", "get");
  onTestFinished(() => looks.mockRestore());
  const small = { type: "contested", environment: { LABEL: "small" }, tags: [], files: [] };
  const list = sizes.map((resources) => ({ ...small, resources, timeoutMs, owner: "cy" }));
  await at((control) => Promise.all(list.map((task) => control.submit(task, "test"))));
  await pass(10);
  /** The looks at small tasks since the last call, in plans that would cover them all. */
  function takePlans(): number {
    const count = looks.mock.calls.length;
    looks.mockClear();
    return count / sizes.length;
  }
  return { ...cluster, holder, large, takePlans };
}

it.each(caps)("plans a list of submissions together, with %j", async (cap) => {
  const { takePlans } = await startCrowded(cap);
  // Submitting a task takes a few looks too.
  expect(takePlans()).toBeLessThan(6);
});

it.each(caps)("leaves waiting tasks out of the plans for others, with %j", async (cap) => {
  const { job, ended, runsOf, takePlans } = await startCrowded(cap);
  takePlans();
  await ended(await job("quick", range(40)));
  expect(takePlans()).toBeLessThanOrEqual(2);
  await ended(await job("quick", { ...range(40), resources: { cpus: 1_000 } }));
  expect(takePlans()).toBeLessThanOrEqual(10);
  expect([runsOf("quick").length, runsOf("small").length]).toEqual([80, 0]);
});

it.each([
  ["holder", "large"],
  ["large", "small"],
])("starts the next task at once when the %s task is cancelled", async (cancelled, next) => {
  const cluster = await startCrowded();
  await cluster.at((control) => control.cancel(cluster[cancelled].id));
  await cluster.pass(200);
  expect(cluster.labels()).toEqual(["holder", next]);
});
