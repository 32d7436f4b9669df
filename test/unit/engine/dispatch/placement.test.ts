/**
 * Goal: GPU tasks are packed, others spread, and one node keeps room for a large task.
 * Method: three nodes of four GPUs in virtual time.
 */
import { describe, expect, it } from "vitest";

import { readResources } from "../../../../src/core/resources/parse-resources.ts";
import { mostAtOnce, range, startGroupCluster, trio } from "../../../support/group-cluster.ts";

const [minuteMs, hourMs] = [60_000, 3_600_000];
const needing = (amounts, more = {}) => ({
  resources: readResources(amounts, "task", expect.unreachable),
  timeoutMs: 48 * hourMs,
  ...more,
});
const gpus = (count, more = {}) => needing({ gpus: count }, more);
const capacity = { amounts: { gpus: 4, cpus: 4_000, seats: 4 }, gpus: ["0", "1", "2", "3"] };

async function start(names = trio, member = {}) {
  const cluster = await startGroupCluster(names, { slots: 16, capacity, ...member });
  const { script, runsOf, job, pass } = cluster;
  script.long = script.small = script.large = { runMs: hourMs };
  return {
    ...cluster,
    /** How many such commands each node has started, the most first. */
    counts: (name) =>
      names
        .map((node) => runsOf(name).filter((run) => run.node === node).length)
        .toSorted((a, b) => b - a),
    /** One task on each node. The last is the youngest, so it is likely to end first. */
    async occupy(fields = gpus(1)) {
      const tasks = [];
      for (const node of names) {
        tasks.push(await job("long", { ...fields, tags: [node] }));
        await pass(1_000);
      }
      return tasks;
    },
    cancel: ({ id }) => cluster.at((control) => control.cancel(id)),
    /** Submits one task to each of these nodes, all in the same instant. */
    async atOnce(nodes, fields) {
      const task = {
        type: "plain",
        environment: { LABEL: "small" },
        tags: [],
        files: [],
        ...fields,
      };
      const all = nodes.map((node) =>
        cluster.machines[node].ask((control) => control.submit(task, "test")),
      );
      await pass(1_000);
      await Promise.all(all);
    },
  };
}

const ways = {
  async "one by one"({ job }, nodes, fields) {
    for (const node of nodes) await job("small", fields, node);
  },
  "at once": ({ atOnce }, nodes, fields) => atOnce(nodes, fields),
  "as an array": ({ job }, nodes, fields) => job("small", { ...fields, ...range(nodes.length) }),
};

describe.each(Object.entries(ways))("submitted %s", (_, submit) => {
  // cBio/cbio-cluster#20, mozilla/snakepit#116.
  it.each([
    [gpus(1), [4, 2, 0]],
    [gpus(0.5), [6, 0, 0]],
  ])("tasks with %j are packed", async (fields, expected) => {
    const cluster = await start();
    await submit(cluster, [...trio, ...trio], fields);
    await cluster.pass(1_000);
    expect(cluster.counts("small")).toEqual(expected);
  });

  it.each([{}, needing({ cpus: 1 })])("tasks with %j spread", async (fields) => {
    const cluster = await start();
    await submit(cluster, Array(9).fill("rabbit"), fields);
    await cluster.pass(1_000);
    expect(cluster.counts("small")).toEqual([3, 3, 3]);
  });

  it("tasks stay within gpus_per_owner", async () => {
    const cluster = await start(trio, { gpusPerOwner: 2 });
    cluster.script.small = { runMs: 2_000 };
    await submit(cluster, [...trio, ...trio, ...trio], gpus(1, { owner: "ada" }));
    await cluster.pass(15_000);
    expect([cluster.runs.length, mostAtOnce(cluster.runs)]).toEqual([9, 2]);
  });
});

it("runs a plain task on the idle node that it was submitted to", async () => {
  const { job, ended } = await start();
  for (const node of trio) {
    for (const fields of [{}, { onLost: "rerun" }, { key: node }, needing({ cpus: 1 })])
      expect((await ended(await job("a", fields, node), node)).node).toBe(node);
  }
});

it.each([{}, gpus(1)])("keeps a task with %j and a directory at its origin", async (fields) => {
  const { job, ended, machines, restartAll } = await start();
  for (const machine of Object.values(machines)) machine.files().pathExists = async () => true;
  await restartAll();
  await job("long", gpus(2, { tags: ["rabbit"] }));
  await job("long", gpus(1, { tags: ["otter"] }));
  expect((await ended(await job("a", { ...fields, cwd: "/" }, "otter"))).node).toBe("otter");
});

it("serves more tasks than one plan has, with and without victims", async () => {
  const { job, pass, counts } = await start(["rabbit"], { slots: 120 });
  const share = (owner, more) => gpus(0.01, { owner, ...more });
  for (const owner of ["a", "b"])
    await job("long", share(owner, { preemptible: true, ...range(60) }));
  await pass(3_000);
  await job("small", share("c", range(30)));
  await pass(5_000);
  expect([counts("long"), counts("small")]).toEqual([[120], [30]]);
});

it("retries a gang at once on the nodes where its ranks have failed", async () => {
  const { job, pass, script, runs, ended, retry } = await start();
  script.a = { exits: [1] };
  await retry(await ended(await job("a", { gang: 3, retries: 1 })));
  expect(runs.at(-1).startedAt - runs[0].startedAt).toBeLessThan(20_000);
  await pass(20_000);
  expect(runs).toHaveLength(12);
});

it("passes over a node that does not claim", async () => {
  const { job, started, machines, pass, runsOf } = await start();
  await job("long", gpus(1, { tags: ["otter"] }));
  await started("long");
  await pass(100);
  machines.otter.cutPower();
  await job("small", gpus(1));
  await pass(2_500);
  expect(runsOf("small")).toHaveLength(1);
});

describe.each(["gpus", "cpus", "seats"])("a task that needs all %s of a node", (name) => {
  const [one, all] = [needing({ [name]: 1 }), needing({ [name]: 4 })];

  it.each([
    [trio, [3, 3, 0]],
    [["rabbit"], [0]],
  ])("holds up one of %j, where only short and preemptible tasks start", async (names, small) => {
    const { job, pass, occupy, counts, ended, cancel, started, script } = await start(names);
    script.sweep = { runMs: hourMs };
    const long = await occupy(one);
    await job("large", { ...all, ...range(2) });
    await pass(2_000);
    await job("small", { ...one, ...range(80) });
    await pass(2_000);
    expect(counts("small")).toEqual(small);
    const short = await ended(await job("short", { ...one, timeoutMs: 5 * minuteMs }));
    await job("sweep", { ...one, preemptible: true });
    expect([short.node, (await started("sweep")).node]).toEqual([names.at(-1), names.at(-1)]);
    await cancel(long.at(-1));
    await pass(5_000);
    expect([counts("large")[0], counts("small")]).toEqual([1, small]);
  });
});

describe("kept room", () => {
  it.each([
    ["ends in time", 30 * minuteMs, { timeoutMs: 20 * minuteMs }, true],
    ["would end too late", 30 * minuteMs, { timeoutMs: 30 * minuteMs }, false],
    ["takes an hour, beside one without a timeout", 0, { timeoutMs: hourMs }, true],
    ["takes more than an hour", 0, { timeoutMs: hourMs + 1 }, false],
    ["has no timeout", 0, { timeoutMs: 0 }, false],
    ["is a short pack", 0, { timeoutMs: 20 * minuteMs, ...range(2, { pack: 2 }) }, true],
    ["is a long pack", 0, { timeoutMs: 20 * minuteMs, ...range(4, { pack: 4 }) }, false],
  ])("and a task that %s", async (_, timeoutMs, fields, starts) => {
    const { job, pass, occupy, runs } = await start(["rabbit"]);
    await occupy(gpus(1, { timeoutMs }));
    await job("large", gpus(4));
    await pass(1_000);
    await job("small", gpus(1, fields));
    await pass(2_000);
    expect(runs.length > 1).toBe(starts);
  });

  it("is behind the task with the shortest timeout, among tasks of about one age", async () => {
    const { job, pass, runsOf } = await start();
    for (const [index, timeoutMs] of [10 * minuteMs, 48 * hourMs, 0].entries()) {
      await job("long", gpus(1, { tags: [trio[index]], timeoutMs }));
      await pass(1_000);
    }
    await job("large", gpus(4));
    await pass(2_000);
    await job("small", gpus(1, range(9)));
    await pass(2_000);
    expect(new Set(runsOf("small").map(({ node }) => node))).toEqual(new Set(trio.slice(1)));
  });

  it("goes to a short task although a long one waits for it too", async () => {
    const { job, pass, occupy, ended } = await start(["rabbit"]);
    await occupy(gpus(3));
    for (const count of [4, 1]) {
      await job("large", gpus(count));
      await pass(10);
    }
    expect((await ended(await job("a", gpus(1, { timeoutMs: minuteMs })))).state).toBe("SUCCESS");
  });

  it("stays on its node while tasks that are ahead wait for another resource", async () => {
    const { job, pass, occupy, counts, script } = await start();
    script.a = { runMs: 2_300 };
    await occupy();
    await job("a", needing({ seats: 4 }, { priority: 1, ...range(30) }));
    await job("large", gpus(4));
    await pass(2_000);
    await job("small", gpus(1, range(12)));
    await pass(15_000);
    expect(counts("small")).toEqual([3, 3, 0]);
  });

  it("is free again while the large task's type is paused, and after an edit", async () => {
    const { job, pass, occupy, at, ended } = await start(["rabbit"]);
    await occupy();
    const { id } = await job("large", gpus(4, { type: "stubborn" }));
    await pass(1_000);
    const first = await job("a", gpus(1));
    await at((control) => control.setTypePaused("stubborn", true, "test"));
    await ended(first);
    await at((control) => control.setTypePaused("stubborn", false, "test"));
    await pass(1_000);
    const second = await job("a", gpus(1));
    expect([first.state, second.state]).toEqual(["WAITING", "WAITING"]);
    await at((control) => control.edit(id, { resources: { gpus: 2 } }));
    await ended(second);
  });

  it.each([
    ["the choice is due", ({ pass }) => pass(130_000), [3, 3, 0]],
    ["all nodes have restarted", ({ restartAll }) => restartAll(), [3, 3, 0]],
    [
      "the keeping node has died",
      async ({ machines, sees }) => {
        machines.badger.cutPower();
        await sees("rabbit", "badger", "dead");
      },
      [3, 0, 0],
    ],
  ])("is on one node after %s", async (_, disturb, expected) => {
    const cluster = await start();
    await cluster.occupy();
    await cluster.job("large", gpus(4));
    await cluster.pass(2_000);
    await disturb(cluster);
    await cluster.job("small", gpus(1, range(12)));
    await cluster.pass(15_000);
    expect(cluster.counts("small")).toEqual(expected);
  });

  it("survives a restart of the keeping node, although small tasks wait", async () => {
    const { job, pass, occupy, counts, machines, start: boot } = await start();
    await occupy();
    await job("large", gpus(4));
    await pass(2_000);
    await job("small", gpus(1, range(12)));
    await pass(5_000);
    machines.badger.stopDaemon(false);
    await pass(5_000);
    await boot("badger");
    await pass(15_000);
    expect(counts("small")).toEqual([3, 3, 0]);
  });

  it("is on one node, although another has heard late that this node is busy", async () => {
    const { job, pass, runsOf, weather } = await start();
    const [busy, other, late] = trio;
    const [half, whole] = [needing({ cpus: 2 }), needing({ cpus: 4 })];
    for (const node of [other, late]) {
      await job("long", { ...half, tags: [node] }, node);
      await pass(5_000);
    }
    weather.slow(busy, late, 1_500);
    await job("long", { ...half, tags: [busy] }, busy);
    await job("large", whole, late);
    await pass(2_000);
    weather.clear();
    await job("small", { ...half, tags: [late] }, late);
    await pass(5_000);
    expect(runsOf("small")).toHaveLength(1);
  });

  it("is not given up for what a node had announced before it died", async () => {
    const { job, occupy, pass, runsOf, machines, weather } = await start();
    const [, second, first] = trio;
    await occupy();
    await job("large", gpus(4));
    await pass(2_000);
    machines[first].killDaemon();
    await pass(20_000);
    await job("small", gpus(1, { tags: [second] }));
    await pass(2_000);
    expect(runsOf("small")).toEqual([]);
    weather.cut(first, second);
    weather.cut(second, first);
    machines[first].startDaemon();
    await pass(5_000);
    expect(runsOf("small")).toEqual([]);
  });

  it("is on as many nodes as a gang needs", async () => {
    const { job, pass, occupy, counts } = await start();
    await occupy();
    await job("large", gpus(4, { gang: 2 }));
    await pass(2_000);
    await job("small", gpus(1, range(12)));
    await pass(15_000);
    expect(counts("small")).toEqual([3, 0, 0]);
  });

  // ROCm/spur#732, volcano-sh/volcano#947.
  it.each([
    ["a task", {}, 1],
    ["a gang", { gang: 2 }, 2],
  ])("lets %s start amid the streams of two other owners", async (_, fields, count) => {
    const { job, pass, script, runsOf } = await start();
    [script.a, script.b] = [{ runMs: 3_100 }, { runMs: 4_700 }];
    await job("long", gpus(1, { owner: "cy" }));
    for (const owner of ["a", "b"]) await job(owner, gpus(1, { owner, ...range(9) }));
    await pass(4_000);
    await job("large", gpus(4, { owner: "cy", ...fields }));
    await pass(100);
    for (const owner of ["a", "b"]) await job(owner, gpus(1, { owner, ...range(60) }));
    await pass(7_000);
    expect(runsOf("large")).toHaveLength(count);
  });
});
