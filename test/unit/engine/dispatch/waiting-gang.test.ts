/**
 * Goal: a waiting gang keeps room like any large task, and counts in full toward the cap.
 * Method: three nodes of four GPUs in virtual time.
 * @module-tag smoke
 */
import { describe, expect, it } from "vitest";

import { readResources } from "../../../../src/core/resources/parse-resources.ts";
import { range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const [minuteMs, hourMs] = [60_000, 3_600_000];
const needing = (amounts, more = {}) => ({
  resources: readResources(amounts, "task", expect.unreachable),
  timeoutMs: 48 * hourMs,
  ...more,
});
const gpus = (count, more = {}) => needing({ gpus: count }, more);
const capacity = { amounts: { gpus: 4, cpus: 4_000, seats: 4 }, gpus: ["0", "1", "2", "3"] };

async function start(member = {}) {
  const cluster = await startGroupCluster(trio, { slots: 16, capacity, ...member });
  const { script, job, pass, list, at } = cluster;
  for (const label of ["long", "sweep", "small", "ddp"]) script[label] = { runMs: 24 * hourMs };
  return {
    ...cluster,
    async add(label, fields) {
      const task = await job(label, fields);
      await pass(4_000);
      return task;
    },
    count: async ({ id }, ...states) => (await list({ parent: id, states })).length,
    cancel: ({ id }) => at((control) => control.cancel(id)),
  };
}

describe.each(["gpus", "cpus", "seats"])("a gang that waits for the %s of one node", (name) => {
  async function startWaiting() {
    const cluster = await start();
    const { add } = cluster;
    const long = await add("long", needing({ [name]: 1 }, { tags: ["badger"], owner: "ada" }));
    const fill = { preemptible: true, owner: "cy", ...range(11) };
    const sweep = await add("sweep", needing({ [name]: 1 }, fill));
    const gang = await add("ddp", needing({ [name]: 4 }, { gang: 3, owner: "bob" }));
    return { ...cluster, long, sweep, gang };
  }

  it("claims and preempts nothing until it can start", async () => {
    const { long, sweep, gang, count, cancel, pass, find, runsOf, at } = await startWaiting();
    await pass(minuteMs);
    expect([await count(sweep, "RUNNING"), await count(gang, "CLAIMED")]).toEqual([11, 0]);
    expect((await find(gang)).reason).toMatch(/^2 of 3 nodes have room \(not badger\); needs/);
    const { nodes } = await at((control) => control.why(gang.id));
    expect(nodes.filter(({ reason }) => reason.startsWith("will stop"))).toHaveLength(2);
    await cancel(long);
    await pass(15_000);
    expect([runsOf("ddp").length, await count(sweep, "RUNNING")]).toEqual([3, 0]);
    const { createdAt, startedAt } = await find(gang);
    expect(Date.parse(startedAt) - Date.parse(createdAt)).toBeGreaterThan(minuteMs);
  });

  it("lets short and urgent tasks use its room, but no others", async () => {
    const { add, sweep, cancel, runsOf, pass, find, gang } = await startWaiting();
    await add("quick", needing({ [name]: 4 }, { tags: ["rabbit"], timeoutMs: minuteMs }));
    await add("urgent", needing({ [name]: 4 }, { priority: 10 }));
    const small = await add("small", needing({ [name]: 1 }));
    await pass(15_000);
    await cancel(sweep);
    await pass(15_000);
    expect(["quick", "urgent", "small"].map((label) => runsOf(label).length)).toEqual([1, 1, 0]);
    expect((await find(small)).reason).toContain(gang.id.slice(0, 8));
  });
});

it("lets a later gang pass if it needs other resources", async () => {
  const { add, ended } = await start();
  for (const node of ["otter", "badger"]) await add("long", gpus(4, { tags: [node] }));
  await add("ddp", gpus(4, { gang: 2 }));
  expect((await ended(await add("cpus", { gang: 3 }))).state).toBe("SUCCESS");
});

it("lets no short task delay a gang whose last node is about to have room", async () => {
  const { add, runsOf, pass, script } = await start();
  script.brief = { runMs: minuteMs };
  await add("brief", gpus(1, { tags: ["badger"], timeoutMs: 2 * minuteMs }));
  await add("ddp", gpus(4, { gang: 3 }));
  await add("small", gpus(1, { timeoutMs: 30 * minuteMs }));
  await pass(minuteMs);
  expect([runsOf("ddp").length, runsOf("small").length]).toEqual([3, 0]);
});

it("keeps a node that becomes free in place of one that is still busy", async () => {
  const { add, cancel, runsOf } = await start();
  const tasks = [];
  for (const node of trio) tasks.push(await add("long", gpus(4, { tags: [node] })));
  await add("ddp", gpus(4, { gang: 2 }));
  await add("small", gpus(1, range(4)));
  // The oldest task is likely to end last, so its node keeps no room.
  await cancel(tasks[0]);
  await add("other", {});
  await cancel(tasks[1]);
  await add("other", {});
  expect([runsOf("ddp").length, runsOf("small").length]).toEqual([2, 0]);
});

it.each([50, 100, 200])("keeps its room while a claim takes %d ms to store", async (ms) => {
  const { add, cancel, machines, pass, runsOf } = await start();
  const long = await add("long", gpus(1, { tags: ["badger"] }));
  await add("ddp", gpus(4, { gang: 3 }));
  await add("small", gpus(1, range(4)));
  machines.otter.disk().syncMs = () => ms;
  await cancel(long);
  await pass(15_000);
  expect([runsOf("ddp").length, runsOf("small").length]).toEqual([3, 0]);
});

it("preempts nothing until the gang has all its permits", async () => {
  const { add, apply, count, cancel, pass, runsOf } = await start();
  await apply("licensed", `command = "true"\nconcurrency = { limit = 3 }`);
  const long = await add("long", { type: "licensed" });
  const sweep = await add("sweep", gpus(1, { preemptible: true, ...range(12) }));
  await add("ddp", gpus(4, { type: "licensed", gang: 3 }));
  await pass(minuteMs);
  expect(await count(sweep, "RUNNING")).toBe(12);
  await cancel(long);
  await pass(15_000);
  expect(runsOf("ddp")).toHaveLength(3);
});

it("lets a task take a free card if the gang can preempt for its own", async () => {
  const { add, count, runsOf } = await start();
  await add("long", gpus(4, { tags: ["badger"] }));
  const sweep = await add("sweep", gpus(1, { preemptible: true, tags: ["otter"], ...range(2) }));
  await add("ddp", gpus(2, { gang: 3 }));
  await add("small", gpus(2, { tags: ["otter"] }));
  expect([runsOf("small").length, await count(sweep, "RUNNING")]).toEqual([1, 2]);
});

describe("under a cap of four GPUs", () => {
  it.each([
    [2, 2, 2],
    [3, 3, 1],
  ])("an owner with %d waits with a gang of %d × %d, which holds nothing", async (...amounts) => {
    const [held, gang, each] = amounts;
    const { add, find, cancel, pass, runsOf } = await start({ gpusPerOwner: 4 });
    const long = await add("long", gpus(held, { owner: "bob" }));
    const ddp = await add("ddp", gpus(each, { gang, owner: "bob" }));
    await pass(minuteMs);
    expect((await find(ddp)).reason).toBe(
      `the gang needs ${gang * each} GPUs, bob holds ${held} GPUs, and gpus_per_owner is 4`,
    );
    for (const owner of ["ada", "cy"]) await add("small", gpus(4, { owner }));
    expect([runsOf("ddp").length, runsOf("small").length]).toEqual([0, 2]);
    await cancel(long);
    for (const { id } of runsOf("small")) await cancel({ id });
    await pass(15_000);
    expect(runsOf("ddp")).toHaveLength(gang);
  });

  it("two tasks of one owner that find room at the same moment do not both start", async () => {
    const { add, cancel, pass, runsOf } = await start({ gpusPerOwner: 4 });
    const fill = await add("long", gpus(4, { preemptible: true, priority: 1, ...range(3) }));
    await add("ddp", gpus(2, { gang: 2, owner: "bob" }));
    await add("small", gpus(3, { owner: "bob" }));
    await cancel(fill);
    await pass(15_000);
    expect([runsOf("ddp").length, runsOf("small").length]).toEqual([2, 0]);
  });
});

it("lets a short gang preempt in the room that is kept for another", async () => {
  const { add, ended } = await start();
  await add("long", gpus(4, { tags: ["badger"], timeoutMs: 30 * minuteMs }));
  await add("sweep", gpus(1, { preemptible: true, ...range(20) }));
  await add("ddp", gpus(1, { gang: 3, owner: "cy" }));
  const quick = await add("quick", gpus(1, { gang: 2, timeoutMs: minuteMs, owner: "cy" }));
  expect((await ended(quick)).state).toBe("SUCCESS");
});

it("lets a short task preempt although long ones wait behind a gang", async () => {
  const { add, runsOf } = await start();
  await add("long", gpus(4, { tags: ["badger"] }));
  await add("sweep", gpus(1, { preemptible: true, ...range(20) }));
  await add("ddp", gpus(4, { gang: 3 }));
  await add("small", gpus(1));
  await add("small", gpus(2, { gang: 2 }));
  await add("quick", gpus(1, { timeoutMs: minuteMs }));
  await add("quick", gpus(1, { gang: 2, timeoutMs: minuteMs }));
  expect([runsOf("quick").length, runsOf("small").length]).toEqual([3, 0]);
});

it.each(trio)("keeps its room while the daemon of %s restarts", async (node) => {
  const { add, machines, start: restart, pass, runsOf } = await start();
  await add("long", gpus(1, { tags: ["badger"] }));
  await add("ddp", gpus(4, { gang: 3 }));
  await add("small", gpus(1, range(12)));
  machines[node].killDaemon();
  await pass(15_000);
  await restart(node);
  await pass(minuteMs);
  expect(runsOf("small")).toEqual([]);
});

it("does not count a gang's own members as ahead of it", async () => {
  const { add, at } = await start();
  await add("long", gpus(1, { tags: ["badger"] }));
  const first = await add("ddp", gpus(4, { gang: 3 }));
  const second = await add("ddp", gpus(4, { gang: 3 }));
  const places = [];
  for (const { id } of [first, second]) places.push((await at((each) => each.why(id))).queue.place);
  expect(places).toEqual([1, 2]);
});

// volcano-sh/volcano#5805.
it("is not overtaken on a node that takes work again", async () => {
  const { add, at, pass, runsOf } = await start();
  await at((control) => control.cordon("badger", true));
  await add("ddp", gpus(4, { gang: 3, priority: 5 }));
  await add("small", gpus(1, { tags: ["badger"] }));
  await at((control) => control.cordon("badger", false));
  await pass(5_000);
  expect([runsOf("ddp").length, runsOf("small").length]).toEqual([3, 0]);
});
