import { expect, onTestFinished, test, vi } from "vitest";

import { limits } from "../../../../src/core/limits.ts";
import { skipTicks } from "../../../../src/core/schedule/step.ts";
import { definitionOf } from "../../../sim/users/schedules.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const [second, minute, hour] = [1_000, 60_000, 3_600_000];
const page = { limit: 1_000, offset: 0, newestFirst: false };

const trio = ["rabbit", "otter", "badger"];

async function start(names = ["rabbit"], voice?) {
  const cluster = await startVirtualCluster(
    Object.fromEntries(names.map((name) => [name, { slots: 8, voice }])),
  );
  const at = (act, name = "rabbit") => cluster.ask(name, act);
  const now = () => cluster.machines.rabbit.clock.now();
  return {
    cluster,
    now,
    set: (fields, paused?: boolean, name?: string) =>
      at((c) => c.setSchedule("job", { definition: definitionOf("a", fields), paused }, "t"), name),
    backfill: (ms: number, name?: string) =>
      at((c) => c.backfillSchedule("job", { from: now() - ms, to: Infinity, again: false }), name),
    show: () => at((control) => control.schedule("job")),
    runs: () => at((control) => control.list({ schedule: "job" }, page)),
  };
}

test("replace still replaces after two ticks were due at once", async () => {
  const { cluster, set, runs } = await start();
  await set({ when: "@every 1s", overlap: "replace", runMs: hour });
  cluster.machines.rabbit.freezeDaemon();
  await cluster.pass(2_500);
  cluster.machines.rabbit.thawDaemon();
  await cluster.pass(10 * second);
  expect((await runs()).length).toBeGreaterThan(8);
});

test("with skip, a backfill of runs that outlast the interval comes to an end", async () => {
  const { cluster, set, backfill, show } = await start();
  await set({ when: "@every 10s", runMs: 25 * second });
  await backfill(minute);
  await cluster.pass(5 * minute);
  expect(await show()).toMatchObject({ queued: 0 });
});

test("a node with a slow clock makes no past tick due when it resumes a schedule", async () => {
  const { cluster, set, runs } = await start(trio);
  await set({ when: "@every 20s", catchUp: "all" }, true);
  cluster.machines.otter.clock.set(-hour);
  await cluster.pass(45 * second);
  await set({ when: "@every 20s", catchUp: "all" }, false, "otter");
  await cluster.pass(3 * second);
  expect(await runs()).toEqual([]);
});

test("a backfill runs the ticks before the start time, and counts none as already run", async () => {
  const { cluster, set, backfill, now } = await start();
  await set({ when: "@every 10s", startAt: now() + hour - 5 * second });
  await cluster.pass(minute);
  expect(await backfill(30 * second)).toMatchObject({ queued: { length: 3 }, alreadyRun: 0 });
});

test("a backfill through a node that has just returned repeats no tick", async () => {
  const { cluster, set, backfill } = await start(trio);
  // With `skip`, a run that waits for the dead node would leave a tick to backfill.
  await set({ when: "@every 2s", overlap: "allow" });
  cluster.machines.otter.killDaemon();
  await cluster.pass(21 * second);
  cluster.machines.otter.startDaemon();
  let result;
  while (result === undefined) {
    await cluster.pass(1);
    if (cluster.machines.otter.isServing())
      result = await backfill(18 * second, "otter").catch(() => {});
  }
  expect(result).toMatchObject({ queued: [], alreadyRun: 9 });
  await cluster.pass(5 * second);
  const runs = await cluster.ask("rabbit", (control) => control.list({}, { limit: 50, offset: 0 }));
  expect(new Set(runs.map(({ scheduledAt }) => scheduledAt)).size).toBe(runs.length);
});

test.each(["otter", "badger"])(
  "a backfill through %s waits for the only sound copy of a run",
  async (name) => {
    const { cluster, set, backfill, runs } = await start(trio);
    const { rabbit, otter, badger } = cluster.machines;
    await set({ when: "@every 10s", overlap: "allow" });
    otter.killDaemon();
    await cluster.pass(25 * second);
    await set({ when: "@every 10s", overlap: "allow" }, true);
    const ran = await runs();
    for (const machine of [rabbit, badger]) machine.killDaemon();
    for (const { id } of ran) badger.disk().damage("task", id);
    await cluster.start("otter", "badger");
    await cluster.pass(5 * second);
    await expect(backfill(minute, name)).rejects.toMatchObject({ code: "TASK_UNDECIDED" });
    await cluster.start("rabbit");
    await cluster.pass(5 * second);
    expect(await backfill(minute, name)).toMatchObject({ alreadyRun: ran.length });
  },
);

test("a waiting run that has lost its voters for good does not stop the schedule", async () => {
  const { cluster, set, runs } = await start(trio);
  await set({ when: "@every 10s", jitterMs: 1_000 * hour });
  await cluster.pass(12 * second);
  await set({ when: "@every 10s" });
  const lost = ["otter", "badger"];
  for (const name of lost) cluster.machines[name].killDaemon();
  await cluster.pass(minute);
  for (const name of lost) await cluster.ask("rabbit", (control) => control.removeNode(name));
  await cluster.pass(30 * second);
  const reason = "given up, because its voters were removed";
  expect((await runs()).slice(0, 2)).toMatchObject([
    { state: "LOST", cause: "voters-removed", reason },
    { state: "SUCCESS" },
  ]);
});

test("a node that still sees a tick replacing does not cancel that tick's run", async () => {
  let hasReplaced = false;
  // From the first replacement on, the other nodes receive the new run but no later revision.
  const { cluster, set, runs } = await start(trio, (message) => {
    const text = JSON.stringify(message);
    const isReplacing = text.includes('"isReplacing"');
    hasReplaced ||= isReplacing;
    const isRevision = text.includes('"cursor"') && !text.includes('"register"');
    return hasReplaced && isRevision && !isReplacing ? undefined : message;
  });
  await set({ when: "@every 10s", overlap: "replace", runMs: hour });
  await cluster.pass(26 * second);
  expect((await runs()).map(({ state }) => state)).toEqual(["STOPPED", "RUNNING"]);
});

test("a tick that was backfilled during a pause is not due again on a slower clock", async () => {
  const { cluster, set, backfill, runs } = await start();
  await set({ when: "@every 10s", overlap: "allow" }, true);
  await cluster.pass(11 * second);
  await backfill(5 * second);
  cluster.machines.rabbit.clock.set(-3 * second);
  await set({ when: "@every 10s", overlap: "allow" }, false);
  await cluster.pass(6 * second);
  expect(await runs()).toHaveLength(1);
});

test("merged entries about skipped ticks cover all of them", () => {
  const schedule = skipTicks(skipTicks({ skipped: [] }, [30], "paused"), [10, 20], "paused");
  expect(schedule.skipped).toMatchObject([{ from: 10, to: 30, count: 3 }]);
});

test("a node that returns under a new identity gets one run of each tick", async () => {
  const { cluster, set, runs } = await start(trio);
  await set({ when: "@every 1s", nodes: "all", overlap: "allow" });
  const { badger } = cluster.machines;
  badger.cutPower();
  badger.loseDisk();
  badger.restorePower();
  await cluster.start("badger");
  await cluster.pass(8 * second);
  const pins = (await runs()).map(({ scheduledAt, tags }) => `${scheduledAt} ${tags}`);
  expect(pins.filter((pin) => pin.endsWith("badger")).length).toBeGreaterThan(4);
  expect(pins).toEqual([...new Set(pins)]);
});

test("a tick for more nodes than its record can list fails, and says why", async () => {
  const limit = vi.spyOn(limits, "fanOutMax", "get").mockReturnValue(2 as never);
  onTestFinished(() => limit.mockRestore());
  const { cluster, set, runs } = await start(trio);
  await set({ when: "@every 2s", nodes: "all" });
  await cluster.pass(3 * second);
  const reason = expect.stringContaining("3 nodes are eligible");
  expect(await runs()).toMatchObject([{ state: "ERROR", reason }]);
});

test("ticks count as missed, and the schedule says why, while no node can start its run", async () => {
  const { cluster, set, show } = await start(trio);
  await cluster.pass(10 * second);
  const { task } = definitionOf("a", {});
  await set({ when: "@every 10s", overlap: "skip", task: { ...task, tags: ["node:badger"] } });
  cluster.machines.badger.killDaemon();
  await cluster.pass(45 * second);
  const reason = expect.stringContaining("its node, badger, is unreachable");
  expect(await show()).toMatchObject({
    state: "ACTIVE",
    reason,
    skipped: [{ kind: "missed", count: 3, reason }],
  });
});

test(
  "busy nodes neither take over each other's ticks nor ask a third voter",
  { tags: "smoke" },
  async () => {
    let prepares = 0;
    const { cluster } = await start(trio, (message) => {
      const request = message.question?.request;
      if (request?.kind === "prepare" && request.notBefore > 0) prepares += 1;
      return message;
    });
    const definition = definitionOf("a", { when: "@every 5s", runMs: 1 });
    for (let index = 0; index < 20; index += 1) {
      await cluster.ask("rabbit", (c) => c.setSchedule(`s${index}`, { definition }, "t"));
      await cluster.pass(200);
    }
    // Probes do not wait for the disk, so only the votes show this delay.
    for (const name of trio) Object.assign(cluster.machines[name].disk(), { syncMs: () => 150 });
    const runs = async () => (await cluster.ask("rabbit", (c) => c.list({}, page))).length;
    await cluster.pass(10 * second);
    const before = { prepares, runs: await runs() };
    await cluster.pass(30 * second);
    expect((await runs()) - before.runs).toBeGreaterThan(110);
    expect(prepares - before.prepares).toBeLessThan(140);
  },
);

test("a schedule continues when the slow clock that set cluster time is corrected", async () => {
  const { cluster, set, runs } = await start(["rabbit", "otter"]);
  await set({ when: "@every 2s" });
  cluster.machines.otter.clock.set(-hour);
  await cluster.pass(10 * second);
  const before = (await runs()).length;
  cluster.machines.otter.clock.set(0);
  await cluster.pass(30 * second);
  expect((await runs()).length).toBeGreaterThan(before + 5);
});
