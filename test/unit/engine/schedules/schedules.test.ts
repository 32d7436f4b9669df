import { describe, expect, test } from "vitest";

import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const [second, minute, hour] = [1_000, 60_000, 3_600_000];
const trio = ["rabbit", "otter", "badger"];

/**
 * A cluster with the schedule `job`, whose runs take `runMs`. Ticks are seconds since its creation.
 */
async function withSchedule(names: string[], fields: object, runMs = 10) {
  const cluster = await startVirtualCluster(
    Object.fromEntries(names.map((name) => [name, { slots: 8 }])),
  );
  await cluster.pass(10 * second);
  const task = {
    type: "plain",
    environment: environmentOf(runMs, [0], false),
    tags: [],
    files: [],
  };
  const definition = { ...scheduleDefaults, when: "@every 10s", task, ...fields };
  const at = (act, name = "rabbit") => cluster.ask(name, act);
  const set = (more = {}, paused?: boolean) =>
    at((control) =>
      control.setSchedule("job", { definition: { ...definition, ...more }, paused }, "test"),
    );
  const { schedule } = await set();
  const start = Math.floor(Date.parse(schedule.createdAt) / second) * second;
  const since = (time: string) => (Date.parse(time) - start) / second;
  const page = { limit: 1_000, offset: 0, newestFirst: false };
  const runs = async (name?: string) =>
    await at((control) => control.list({ schedule: "job" }, page), name);
  return {
    cluster,
    at,
    set,
    start,
    since,
    runs,
    definition,
    ticks: async (name?: string) => (await runs(name)).map((run) => since(run.scheduledAt)),
    show: (name?: string) => at((control) => control.schedule("job"), name),
    async outage(ms: number) {
      cluster.machines.rabbit.killDaemon();
      await cluster.pass(ms);
      await cluster.start("rabbit");
      await cluster.pass(second);
    },
  };
}

test.each(trio)("no tick is lost, doubled or late when %s is killed at a tick", async (victim) => {
  const { cluster, runs, since } = await withSchedule(trio, { when: "@every 5s" });
  const survivor = trio.find((name) => name !== victim);
  await cluster.until("the first run exists", async () => (await runs()).length > 0);
  await cluster.pass(4_900);
  cluster.machines[victim].freezeDaemon();
  await cluster.pass(22 * second);
  const all = await runs(survivor);
  expect(all.map((run) => since(run.scheduledAt))).toEqual([5, 10, 15, 20, 25, 30]);
  for (const run of all) expect(since(run.startedAt) - since(run.scheduledAt)).toBeLessThan(2);
});

test("a node without a quorum fires nothing, says why, and then catches up once", async () => {
  const { cluster, ticks, show } = await withSchedule(trio, {});
  for (const name of ["otter", "badger"]) cluster.machines[name].killDaemon();
  await cluster.pass(44 * second);
  expect(await ticks()).toEqual([]);
  expect(await show()).toMatchObject({
    state: "HELD",
    reason: expect.stringContaining("2 of its 3"),
  });
  await cluster.start("otter");
  await cluster.pass(4 * second);
  expect(await ticks()).toEqual([40]);
  expect((await show()).skipped).toMatchObject([{ kind: "missed", count: 3 }]);
});

describe("after an outage of 45 s", () => {
  test.each([
    [{ catchUp: "latest" }, [40], 3],
    [{ catchUp: "none" }, [], 4],
    [{ catchUp: "all" }, [10, 20, 30, 40], 0],
    [{ catchUp: "all", catchUpWindowMs: 20 * second }, [30, 40], 2],
    [{ catchUp: "latest", catchUpWindowMs: second }, [], 4],
  ])("%j runs %j", async (fields, expected, missed) => {
    const { outage, ticks, show } = await withSchedule(["rabbit"], fields);
    await outage(45 * second);
    expect(await ticks()).toEqual(expected);
    expect((await show()).skipped.map(({ count }) => count)).toEqual(missed === 0 ? [] : [missed]);
  });
});

test("with no window, the latest tick runs after any outage, however many were missed", async () => {
  const { outage, ticks, show } = await withSchedule(["rabbit"], { catchUpWindowMs: 0 });
  await outage(30 * 24 * hour + 5 * second);
  expect(await ticks()).toEqual([30 * 24 * 3_600]);
  expect((await show()).skipped).toMatchObject([{ kind: "missed", isEstimate: true }]);
});

describe("with runs of 25 s every 10 s", () => {
  const after65s = async (overlap: string) => {
    const world = await withSchedule(trio, { overlap }, 25 * second);
    await world.cluster.pass(65 * second);
    return world;
  };

  test("skip records the ticks that it leaves out", async () => {
    const { ticks, show } = await after65s("skip");
    expect(await ticks()).toEqual([10, 40]);
    expect((await show()).skipped).toMatchObject([{ count: 2 }, { count: 2, kind: "skipped" }]);
  });

  test("queue starts them in order, each with its own time", async () => {
    const { runs, since, show } = await after65s("queue");
    const started = (await runs()).map((run) => [
      since(run.scheduledAt),
      Math.floor(since(run.startedAt)),
    ]);
    expect(started).toEqual([
      [10, 10],
      [20, 35],
      [30, 60],
    ]);
    expect(await show()).toMatchObject({ queued: 3, skipped: [] });
  });

  test("replace stops the previous run first", async () => {
    const all = await (await after65s("replace")).runs();
    expect(all.map(({ state }) => state)).toEqual([...Array(5).fill("STOPPED"), "RUNNING"]);
    for (const [index, run] of all.slice(1).entries())
      expect(run.startedAt >= all[index].finishedAt).toBe(true);
  });

  test("allow starts every one", async () => {
    expect(await (await after65s("allow")).ticks()).toEqual([10, 20, 30, 40, 50, 60]);
  });
});

test("a new time, a resume and the same schedule again make no past tick due", async () => {
  const { cluster, set, ticks, start } = await withSchedule(["rabbit"], { when: "@every 1h" });
  await cluster.pass(20 * minute);
  expect(await set()).toMatchObject({ result: "unchanged" });
  // Daily at a time that passed ten minutes ago.
  const past = new Date(start + 10 * minute);
  const { schedule } = await set({ when: `${past.getUTCMinutes()} ${past.getUTCHours()} * * *` });
  await cluster.pass(minute);
  expect(await ticks()).toEqual([]);
  expect(Date.parse(schedule.next[0]) - start).toBeGreaterThan(23 * hour);

  await set({ when: "@every 1m", catchUp: "all" }, true);
  await cluster.pass(10.5 * minute);
  await set({ when: "@every 1m", catchUp: "all" }, false);
  await cluster.pass(minute);
  expect(await ticks()).toHaveLength(1);
});

test("a shorter interval takes effect at once", async () => {
  const { cluster, set, ticks } = await withSchedule(trio, {});
  await set({ when: "@every 2s" });
  await cluster.pass(2_100);
  expect(await ticks()).toHaveLength(1);
});

test("a backfill runs each past tick once, also when the runs are gone", async () => {
  const { cluster, at, set, ticks, start } = await withSchedule(trio, {
    when: "@every 1h",
    keepRuns: 3,
  });
  await set({}, true);
  const backfill = (fromHours: number, again = false, isDryRun = false) =>
    at((control) =>
      control.backfillSchedule(
        "job",
        { from: start - fromHours * hour, to: start - hour, again },
        isDryRun,
      ),
    );
  expect((await backfill(3, false, true)).queued).toHaveLength(3);
  expect((await backfill(3)).queued).toHaveLength(3);
  await cluster.pass(second);
  expect(await ticks()).toEqual([-10_800, -7_200, -3_600]);
  await set({ keepRuns: 2 }, true);
  await cluster.pass(10 * second);
  for (const name of trio) expect(await ticks(name)).toEqual([-7_200, -3_600]);
  expect(await backfill(4)).toMatchObject({ queued: [expect.any(String)], alreadyRun: 3 });
  expect(await backfill(1, true)).toMatchObject({ alreadyRun: 0 });
});

test.each([
  ["all", 3],
  [2, 2],
])("nodes = %s pins %d runs of each tick to different nodes", async (nodes, count) => {
  const { cluster, runs } = await withSchedule(trio, { nodes });
  await cluster.pass(12 * second);
  const all = await runs();
  expect(all.map(({ tags }) => tags)).toHaveLength(count);
  expect(new Set(all.flatMap(({ tags }) => tags)).size).toBe(count);
});

test("jitter delays a run, and the end time finishes the schedule", async () => {
  const { cluster, set, runs, since, show, start } = await withSchedule(["rabbit"], {});
  await set({ jitterMs: 8 * second, endAt: start + 50 * second });
  await cluster.pass(2 * minute);
  const delays = (await runs()).map((run) => since(run.startedAt) - since(run.scheduledAt));
  expect(delays).toHaveLength(5);
  expect(Math.max(...delays)).toBeGreaterThan(1);
  expect(Math.max(...delays)).toBeLessThan(8.1);
  expect(await show()).toMatchObject({
    state: "FINISHED",
    next: [],
    lastSuccessAt: expect.any(String),
  });
});

test("a type that is missing at a tick gives a failed run", async () => {
  const cluster = await startVirtualCluster({
    rabbit: { types: ["plain"] },
    otter: {},
    badger: { types: ["plain"] },
  });
  await cluster.pass(10 * second);
  const task = { type: "hasty", environment: {}, tags: [], files: [] };
  const definition = { ...scheduleDefaults, when: "@every 10s", task };
  await cluster.ask("rabbit", (control) => control.setSchedule("job", { definition }, "test"));
  cluster.machines.otter.killDaemon();
  await cluster.pass(12 * second);
  const { recentRuns } = await cluster.ask("badger", (control) => control.schedule("job"));
  expect(await cluster.ask("badger", (control) => control.find(recentRuns[0].id))).toMatchObject({
    state: "ERROR",
    reason: expect.stringContaining("hasty"),
  });
});

test("@reboot runs once for each boot of the machine, and not for a restart of the node", async () => {
  const { cluster, outage, runs } = await withSchedule(["rabbit"], { when: "@reboot" });
  await cluster.pass(second);
  await outage(second);
  expect(await runs()).toEqual([]);
  cluster.machines.rabbit.cutPower();
  cluster.machines.rabbit.restorePower();
  await outage(second);
  await outage(second);
  expect(await runs()).toMatchObject([{ tags: ["node:rabbit"] }]);
});
