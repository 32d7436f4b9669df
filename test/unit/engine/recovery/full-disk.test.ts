/**
 * Goal: a task whose node can't store anything is held everywhere, and a cancel of it is answered
 * at once and ends what runs, while the disk is still full. That node denies no task.
 * Method: whole engines in virtual time, of which rabbit has a full disk.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it("a cancel does not wait for the disk of its node, nor do the processes", async () => {
  const cluster = await startVirtualCluster({ rabbit: { tags: ["gpu"] }, otter: {}, badger: {} });
  const { rabbit } = cluster.machines;
  const { id } = await cluster.submit("otter", 600_000, { tags: ["gpu"] });
  await cluster.reaches("otter", id, "RUNNING");
  rabbit.disk().fault = { isWritten: false, isUnreadable: false };
  await cluster.submit("otter", 10);
  expect(await cluster.ask("otter", (control) => control.cancel(id))).toMatchObject({
    state: "HELD",
    reason: "rabbit cannot write to its disk; the task's outcome is unknown until it can",
  });
  await cluster.until("its command has ended", async () => rabbit.keeper().running() === 0);
  await cluster.reaches("badger", id, "HELD");
  rabbit.disk().fault = undefined;
  for (const name of ["rabbit", "otter", "badger"] as const) {
    await cluster.reaches(name, id, "STOPPED");
  }
});

it("others hear at once that there is room again", async () => {
  const cluster = await startVirtualCluster({ rabbit: { tags: ["gpu"] }, otter: {} });
  const { rabbit } = cluster.machines;
  const { id } = await cluster.submit("otter", 600_000, { tags: ["gpu"] });
  await cluster.reaches("otter", id, "RUNNING");
  rabbit.disk().fault = { isWritten: false, isUnreadable: false };
  await cluster.submit("otter", 10);
  await cluster.reaches("otter", id, "HELD");
  rabbit.disk().fault = undefined;
  await cluster.until("rabbit is ready", () =>
    cluster.ask("rabbit", async (control) => control.status().ready),
  );
  await cluster.pass(500);
  expect(await cluster.ask("otter", (control) => control.find(id))).toMatchObject({
    state: "RUNNING",
  });
});

it("a task that came to disk as the store failed is not called unknown", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {} });
  const { rabbit, otter } = cluster.machines;
  rabbit.disk().fault = { isWritten: true, isUnreadable: false };
  const { id } = await cluster.submit("otter", 0, { tags: ["nowhere"] });
  otter.killDaemon();
  expect(rabbit.disk().get("task", id)).toBeDefined();
  await expect(cluster.ask("rabbit", (control) => control.find(id))).rejects.toMatchObject({
    code: "STORE_UNAVAILABLE",
  });
});

it("a change that arrives while the store is read again is stored afterwards", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {} });
  const disk = cluster.machines.rabbit.disk();
  const { id } = await cluster.submit("otter", 0, { tags: ["nowhere"] });
  await cluster.pass(1_000);
  disk.fault = { isWritten: false, isUnreadable: false };
  await cluster.ask("otter", (control) => control.pause(id));
  await cluster.pass(1_000);
  const { readMs } = disk;
  Object.assign(disk, { fault: undefined, readMs: () => 2_000 });
  await cluster.pass(60_000);
  Object.assign(disk, { readMs });
  await cluster.reaches("rabbit", id, "PAUSED");
  expect(disk.get("task", id)?.decided.value).toMatchObject({ paused: true });
});

it("a node has not finished joining until it has stored that", async () => {
  const cluster = await startVirtualCluster({ otter: {}, rabbit: { isLate: true } });
  const disk = cluster.machines.rabbit.disk();
  const apply = disk.apply.bind(disk);
  // The disk fills up with the last record of the first sync.
  disk.apply = (operations) => {
    apply(operations);
    if (!operations.some(({ table }) => table === "task")) return;
    Object.assign(disk, { apply, fault: { isWritten: false, isUnreadable: false } });
  };
  await cluster.start("rabbit");
  await cluster.pass(5_000);
  const status = () => cluster.ask("rabbit", async (control) => control.status());
  expect(await status()).toMatchObject({ syncing: true });
  disk.fault = undefined;
  await cluster.until("rabbit is ready", async () => (await status()).ready);
  expect(disk.get("meta", "synced")).toBe(1);
});
