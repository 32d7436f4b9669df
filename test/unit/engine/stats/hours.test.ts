/** Goal: hours are counted once, and outlast tasks and nodes. Method: clusters in virtual time. */
import { expect, it } from "vitest";

import { readResources } from "../../../../src/core/resources/parse-resources.ts";
import { range, startGroupCluster } from "../../../support/group-cluster.ts";
import { backUp, restore } from "../backup/steps.ts";

const hourMs = 3_600_000;
const secondsOf = (hours: number) => Math.round(hours * 3_600);
const pair = ["rabbit", "otter"];
const onOtter = { tags: ["otter"] };

async function start(names = ["rabbit"], byName = {}) {
  const cluster = await startGroupCluster(names, {}, byName);
  cluster.script.a = { runMs: 4_000 };
  cluster.script.long = { runMs: 600_000 };
  const hours = (node?, query = {}) => cluster.at((control) => control.hours(query), node);
  /** The CPU-seconds of each owner, and the nodes of each gap. */
  async function used(node?, query?) {
    const { owners, gaps } = await hours(node, query);
    return Object.fromEntries([
      ...owners.map(({ name, cpuHours }) => [name, secondsOf(cpuHours)]),
      ...gaps.map(({ cause, nodes }) => [cause, nodes]),
    ]);
  }
  const run = async (fields = {}) => cluster.ended(await cluster.job("a", fields));
  async function runFor(ms: number, fields = {}) {
    const task = await cluster.job("long", fields);
    await cluster.started("long");
    await cluster.pass(ms);
    return task;
  }
  return { ...cluster, hours, used, run, runFor };
}

it("counts retries and members, but no group and no member that a retry keeps", async () => {
  const { run, used, script, retry, ended, at, restartAll } = await start();
  script["a/2"] = { runMs: 1_000, exits: [1] };
  const group = await run({ owner: "ada", retries: 1, ...range(2) });
  expect(await used()).toEqual({ ada: 6 });
  await retry(group);
  await ended(group);
  await at((control) => control.remove(group.id));
  await restartAll();
  expect(await used()).toEqual({ ada: 8 });
});

it("charges the group's owner if a member was claimed before its group was known", async () => {
  const { machines, job, started, restartAll, used } = await start();
  await job("a", { owner: "ada", ...range(1) });
  await started("a/1");
  const disk = machines.rabbit.disk();
  const [[key, entry]] = disk.rows("journal");
  const value = { ...entry, charge: { ...entry.charge, owner: "test" } };
  disk.apply([{ kind: "put", table: "journal", key, value }]);
  await restartAll();
  expect(await used()).toEqual({ ada: 4 });
});

it("counts a preempted attempt and a share of a GPU, but no time in the queue", async () => {
  const capacity = { amounts: { gpus: 1, cpus: 4_000 }, gpus: ["0"] };
  const { run, runFor, hours } = await start(["rabbit"], { rabbit: { capacity } });
  const needs = (given) => ({ resources: readResources(given, "task", expect.unreachable) });
  await runFor(10_000, { owner: "ada", preemptible: true, ...needs({ gpus: 1 }) });
  await run({ owner: "ben", ...needs({ gpus: 0.5, cpus: 2 }) });
  const [ada, ben] = (await hours()).owners;
  expect([ben.cpuHours, ben.gpuHours].map(secondsOf)).toEqual([8, 2]);
  expect(secondsOf(ada.gpuHours)).toBeGreaterThanOrEqual(10);
  expect(secondsOf(ada.gpuHours)).toBeLessThan(14);
});

it("divides an attempt at midnight in UTC, and keeps it if it is removed by force", async () => {
  const { machines, runFor, used, at, pass } = await start();
  const { clock } = machines.rabbit;
  clock.set(Date.parse("2026-11-30T23:59:57Z") - clock.now());
  const { id } = await runFor(8_000);
  const months = async () => [
    await used("rabbit", { until: "2026-12-01" }),
    await used("rabbit", { since: "2026-12-01T12:00:00Z" }),
  ];
  expect(await months()).toEqual([{ test: 3 }, { test: 5 }]);
  await at((control) => control.remove(id, true));
  await pass(5_000);
  expect(await months()).toEqual([{ test: 3 }, { test: 5 }]);
});

it("writes hours only in the batch that ends the attempt", async () => {
  const { machines, run, pass } = await start();
  const disk = machines.rabbit.disk();
  const { apply } = disk;
  const batches: string[][] = [];
  disk.apply = (operations) => {
    batches.push(operations.map(({ kind, table }) => `${kind} ${table}`));
    apply(operations);
  };
  await run();
  await pass(30_000);
  expect(batches.filter((batch) => batch.includes("put hours"))).toEqual([
    expect.arrayContaining(["put task", "delete journal"]),
  ]);
});

it.each([true, false])(
  "counts once after a crash in that batch; written: %s",
  async (isWritten) => {
    const { machines, job, pass, restartAll, used } = await start();
    await job("a");
    await pass(2_000);
    const disk = machines.rabbit.disk();
    disk.fault = { isWritten, isUnreadable: false };
    await pass(2_300);
    expect(disk.rows("hours")).toHaveLength(Number(isWritten));
    disk.fault = undefined;
    await restartAll();
    expect(await used()).toEqual({ test: 4 });
  },
);

it("names an attempt that a power cut ended, and does not count the outage", async () => {
  const { machines, runFor, pass, used, start: boot } = await start();
  await runFor(2_000);
  machines.rabbit.cutPower();
  await pass(hourMs);
  machines.rabbit.restorePower();
  await boot("rabbit");
  await pass(1_000);
  expect(await used()).toEqual({ lost: ["rabbit"] });
  expect(await used("rabbit", { since: "2026-11-25" })).toEqual({});
});

it("counts a long attempt up to the last save before a power cut", async () => {
  const { machines, script, runFor, pass, used, restartAll, start: boot } = await start();
  script.long = { runMs: hourMs };
  await runFor(25 * 60_000, { timeoutMs: 0 });
  machines.rabbit.cutPower();
  await pass(hourMs);
  machines.rabbit.restorePower();
  await boot("rabbit");
  await pass(1_000);
  await restartAll();
  const { test: seconds, lost } = await used();
  expect([Math.round(seconds / 60), lost]).toEqual([20, ["rabbit"]]);
});

it("neither loses nor invents hours if the clock jumps by years", async () => {
  const { machines, run, job, pass, used, restartAll } = await start();
  await run();
  for (const aheadMs of [50_000 * hourMs, 0]) {
    await job("a");
    await pass(2_000);
    machines.rabbit.clock.set(aheadMs);
    await pass(3_000);
    await restartAll();
  }
  expect(await used()).toEqual({ test: 12 });
});

it("counts a peer's attempt once at every moment around its end", async () => {
  const { job, pass, used, started } = await start(pair);
  await job("a", onOtter);
  await started("a");
  await pass(3_800);
  for (let count = 0; count < 60; count += 1) {
    expect(await used()).toEqual({ test: 4 });
    await pass(2);
  }
});

it.each(["stopped", "evacuated", "temporary"])(
  "gives a later node the hours of one that was %s and removed",
  async (how) => {
    const borrowing = { name: "otter", temporary: { idleTimeoutMs: hourMs } };
    const otter = how === "temporary" ? { borrowing } : {};
    const cluster = await start([...pair, "vole"], { otter, vole: { isLate: true } });
    const { machines, at } = cluster;
    await cluster.run(onOtter);
    if (how === "evacuated") {
      await at((control) => control.evacuate(["otter"]));
      const progress = () => at((control) => control.evacuationProgress("otter"));
      await cluster.until("it is safe", async () => (await progress()).isSafe);
      machines.otter.killDaemon();
    } else machines.otter.stopDaemon(false);
    await cluster.pass(10_000);
    if (how !== "temporary") await at((control) => control.removeNode("otter"));
    await cluster.start("vole");
    await cluster.until("it has a copy", async () => machines.vole.disk().rows("hours").length > 0);
    expect(await cluster.used("vole")).toEqual({ test: 4 });
  },
);

it("sends nothing while idle, and names a node that is lost with a running task", async () => {
  const asked: string[] = [];
  function onListen(listener) {
    const { message } = listener;
    listener.message = (from, frame) => {
      if (frame.question?.kind.endsWith("sheets")) asked.push(frame.question.kind);
      message(from, frame);
    };
  }
  const { machines, run, runFor, pass, used, sees, at } = await start(pair, {
    rabbit: { onListen },
  });
  await run(onOtter);
  await pass(20_000);
  expect(asked.splice(0)).toContain("store-sheets");
  await runFor(20_000, onOtter);
  expect(asked).toEqual([]);
  machines.otter.cutPower();
  await sees("rabbit", "otter", "dead");
  expect(await used()).toEqual({ test: 4, unreachable: ["otter"] });
  await at((control) => control.removeNode("otter"));
  expect(await used()).toEqual({ test: 4, removed: ["otter"] });
});

it("keeps the totals if a node returns with an old disk, or with a damaged sheet", async () => {
  const { machines, run, job, ended, pass, used, start: boot } = await start(pair);
  const { otter } = machines;
  await run(onOtter);
  const running = await job("a", onOtter);
  await pass(1_000);
  const putBack = otter.disk().backUp();
  await ended(running);
  expect(await used()).toEqual({ test: 8 });
  otter.killDaemon();
  putBack();
  otter.loseKey();
  otter.disk().damage("hours", otter.disk().rows("hours")[0][0]);
  await boot("otter");
  await pass(10_000);
  await run(onOtter);
  for (const name of pair) expect(await used(name)).toMatchObject({ test: 12 });
  expect(await used("otter")).not.toHaveProperty("damaged");
});

it("names a node whose data is from a release that counted no hours", async () => {
  const { machines, used, restartAll } = await start(pair);
  machines.otter.killDaemon();
  machines.otter.disk().apply([{ kind: "delete", table: "meta", key: "hoursBoot" }]);
  await restartAll();
  expect(await used()).toEqual({ older: ["otter"] });
});

it("restores ended and running attempts from a backup, once", async () => {
  const source = await start();
  await source.run();
  await source.runFor(3_000, { owner: "ada" });
  const lines = await backUp(source);
  const target = await start(["heron"]);
  await restore(target, lines);
  await restore(target, lines);
  expect(await target.used()).toEqual({ ada: 3, test: 4 });
});
