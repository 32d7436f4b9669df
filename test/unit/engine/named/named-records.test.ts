import { expect, test } from "vitest";

import { scheduleDefaults } from "../../../../src/core/spec/schedule-definition.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const three = { rabbit: {}, otter: {}, badger: {} };
const names = ["rabbit", "otter", "badger"] as const;

const listAt = (cluster, name) => cluster.ask(name, async (control) => control.secrets());
const setAt = (cluster, name, secret = "KEY") =>
  cluster.ask(name, (control) => control.setSecret(secret, `from ${name}`, name));
const removeAt = (cluster, name) => cluster.ask(name, (control) => control.removeSecret("KEY"));

test("nodes that create one name at once get one record, and every change applies", async () => {
  const cluster = await startVirtualCluster(three);
  const results = await cluster.ask("rabbit", () =>
    Promise.all(
      names.map((name) =>
        cluster.machines[name].ask((control) => control.setSecret("KEY", "x", name)),
      ),
    ),
  );
  expect(results.filter(({ created }) => created)).toHaveLength(1);
  const list = await listAt(cluster, "rabbit");
  expect(list).toHaveLength(1);
  for (const name of names) expect(await listAt(cluster, name)).toEqual(list);
});

test("a deleted name can be used again, and survives a restart", async () => {
  const cluster = await startVirtualCluster(three);
  await setAt(cluster, "rabbit");
  await removeAt(cluster, "otter");
  expect(await listAt(cluster, "badger")).toEqual([]);
  await expect(removeAt(cluster, "badger")).rejects.toMatchObject({ code: "SECRET_UNKNOWN" });
  expect(await setAt(cluster, "badger")).toMatchObject({ created: true });
  for (const name of names) cluster.machines[name].killDaemon();
  await cluster.start("otter");
  expect(await listAt(cluster, "otter")).toMatchObject([{ name: "KEY", updatedBy: "badger" }]);
});

test("without a quorum nothing changes, until the lost nodes are removed", async () => {
  const cluster = await startVirtualCluster(three);
  await cluster.pass(10_000);
  await setAt(cluster, "rabbit");
  for (const name of ["rabbit", "otter"] as const) cluster.machines[name].killDaemon();
  for (const name of ["rabbit", "otter"] as const) await cluster.sees("badger", name, "dead");
  for (const secret of ["KEY", "NEW"]) {
    await expect(setAt(cluster, "badger", secret)).rejects.toMatchObject({
      code: "TASK_UNDECIDED",
    });
  }
  expect(await listAt(cluster, "badger")).toMatchObject([{ name: "KEY", updatedBy: "rabbit" }]);

  for (const name of ["rabbit", "otter"]) {
    await cluster.ask("badger", (control) => control.removeNode(name));
  }
  expect(await setAt(cluster, "badger")).toMatchObject({ created: false });
  expect(await setAt(cluster, "badger", "NEW")).toMatchObject({ created: true });
});

test("a record is taken over only when a stopped node, which may have a newer one, is back", async () => {
  const cluster = await startVirtualCluster({ ...three, fox: { isLate: true } });
  await cluster.pass(10_000);
  await setAt(cluster, "rabbit");
  await cluster.start("fox");
  await cluster.pass(10_000);
  cluster.machines.fox.stopDaemon(false);
  await cluster.pass(5_000);
  for (const name of ["rabbit", "otter"] as const) cluster.machines[name].cutPower();
  await cluster.pass(40_000);
  for (const name of ["rabbit", "otter"]) {
    await cluster.ask("badger", (control) => control.removeNode(name));
  }
  await cluster.pass(10_000);
  await expect(setAt(cluster, "badger")).rejects.toMatchObject({ code: "TASK_UNDECIDED" });
  await cluster.start("fox");
  await cluster.pass(10_000);
  expect(await setAt(cluster, "badger")).toMatchObject({ created: false });
});

test("in a larger cluster, records spread over all nodes", async () => {
  const cluster = await startVirtualCluster({ ...three, fox: {}, hare: {} });
  await cluster.pass(10_000);
  const task = { type: "plain", environment: {}, tags: [], files: [] };
  const definition = { ...scheduleDefaults, when: "@daily", task };
  const voters = new Set();
  for (let index = 0; index < 10; index += 1) {
    const { schedule } = await cluster.ask("rabbit", (control) =>
      control.setSchedule(`s${index}`, { definition }, "test"),
    );
    for (const voter of schedule.voters) voters.add(voter);
  }
  expect(voters.size).toBe(5);
});

test("a schedule keeps every tick, and a secret stays changeable, while all nodes are replaced", async () => {
  const cluster = await startVirtualCluster({ ...three, fox: {} });
  await cluster.pass(10_000);
  await setAt(cluster, "rabbit");
  const task = { type: "plain", environment: environmentOf(10, [0], false), tags: [], files: [] };
  const definition = { ...scheduleDefaults, when: "@every 1s", overlap: "allow", task } as const;
  await cluster.ask("rabbit", (control) => control.setSchedule("job", { definition }, "test"));
  await cluster.ask("fox", (control) => control.evacuate([...names]));
  for (const name of names) {
    await cluster.until(`${name} is safe to remove`, () =>
      cluster.ask("fox", async (control) => (await control.evacuationProgress(name)).isSafe),
    );
  }
  for (const name of names) cluster.machines[name].killDaemon();
  await cluster.pass(20_000);

  const page = { limit: 1_000, offset: 0, newestFirst: false };
  const runs = await cluster.ask("fox", (control) => control.list({ schedule: "job" }, page));
  const ticks = runs.map(({ scheduledAt }) => Date.parse(scheduledAt));
  expect(ticks.length).toBeGreaterThanOrEqual(20);
  expect(ticks).toEqual(ticks.map((_, index) => ticks[0] + index * 1_000));
  expect(runs.slice(0, -1).filter(({ state }) => state !== "SUCCESS")).toEqual([]);
  expect(await setAt(cluster, "fox")).toMatchObject({ created: false });
});
