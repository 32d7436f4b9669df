/**
 * Goal: a node that was removed for good stays so, whatever happens to those that know of it.
 * Method: whole engines in virtual time; badger has died.
 */
import { beforeEach, expect, it } from "vitest";

import type { NodeId } from "../../../../src/core/ids.ts";
import { startVirtualCluster, type VirtualCluster } from "../../../support/virtual-cluster.ts";

let cluster: VirtualCluster<"rabbit" | "otter" | "badger">;
let formerId: NodeId | undefined;

beforeEach(async () => {
  formerId = undefined;
  const badger = { formerId: () => formerId };
  cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger });
  cluster.machines.badger.killDaemon();
  await cluster.pass(30_000);
});

async function namesAfterRestart(): Promise<readonly string[]> {
  cluster.machines.otter.killDaemon();
  cluster.machines.rabbit.killDaemon();
  await cluster.start("rabbit");
  const nodes = await cluster.ask("rabbit", (control) => control.nodes());
  return nodes.map(({ name }) => name);
}

it("it is not answered as removed where that can't be stored", async () => {
  cluster.machines.rabbit.disk().fault = { isWritten: false, isUnreadable: false };
  const removal = cluster.ask("rabbit", (control) => control.removeNode("badger"));
  await expect(removal).rejects.toMatchObject({ code: "STORE_UNAVAILABLE" });
});

it("a node that heard of it while its disk was full stores it once there is room", async () => {
  const disk = cluster.machines.rabbit.disk();
  disk.fault = { isWritten: false, isUnreadable: false };
  await cluster.ask("otter", (control) => control.removeNode("badger"));
  await cluster.pass(5_000);
  disk.fault = undefined;
  await cluster.pass(30_000);
  expect(await namesAfterRestart()).toEqual(["rabbit", "otter"]);
});

const removeBadger = () => cluster.ask("rabbit", (control) => control.removeNode("badger"));

async function names(): Promise<readonly string[]> {
  const nodes = await cluster.ask("rabbit", (control) => control.nodes());
  return nodes.map(({ name }) => name).toSorted();
}

function damageBadger(): void {
  formerId = cluster.machines.badger.nodeId();
  cluster.machines.badger.loseKey();
}

it("it gets no task and no record between its start and its exit", async () => {
  await removeBadger();
  const { id } = await cluster.submit("rabbit", 100, { tags: ["node:badger"] });
  await cluster.start("badger");
  await cluster.pass(10_000);
  expect(cluster.machines.badger.endReason()).toBe("retired");
  expect(cluster.starts("badger")).toBe(0);
  const found = cluster.ask("badger", (control) => control.find(id));
  await expect(found).rejects.toMatchObject({ code: "TASK_UNKNOWN" });
});

it("it is not ready between its start and its exit, although it looks in sync", async () => {
  // Of two nodes only one votes, so the removal changes no record.
  const pair = await startVirtualCluster({ rabbit: {}, badger: {} });
  pair.machines.badger.killDaemon();
  await pair.pass(30_000);
  await pair.ask("rabbit", (control) => control.removeNode("badger"));
  await pair.start("badger");
  await pair.pass(1_000);
  const peer = await pair.ask("badger", (control) => control.node("rabbit"));
  expect(peer).toMatchObject({ state: "alive", equalAt: expect.any(String) });
  const status = await pair.ask("badger", async (control) => control.status());
  expect(status).toMatchObject({ ready: false, problems: ["it is stopping"] });
});

it("a new identity after damage does not bring it back", async () => {
  await removeBadger();
  await cluster.submit("rabbit", 100, { tags: ["node:badger"] });
  damageBadger();
  await cluster.start("badger");
  await cluster.pass(10_000);
  expect(cluster.machines.badger.endReason()).toBe("retired");
  expect(cluster.starts("badger")).toBe(0);
  expect(await names()).toEqual(["otter", "rabbit"]);
});

it("a damaged node that has returned stays when its former identity is removed", async () => {
  damageBadger();
  await cluster.start("badger");
  await cluster.pass(2_000);
  expect(await removeBadger()).toMatchObject({ id: formerId });
  await cluster.pass(10_000);
  expect(cluster.machines.badger.endReason()).toBeUndefined();
  expect(await names()).toEqual(["badger", "otter", "rabbit"]);
});

it("a newcomer that is restarted just as all who knew more are removed goes on alone", async () => {
  const two = await startVirtualCluster({ rabbit: {}, otter: {} });
  const { rabbit, otter } = two.machines;
  rabbit.killDaemon();
  await two.sees("otter", "rabbit", "dead");
  await two.ask("otter", (control) => control.removeNode("rabbit"));
  otter.killDaemon();
  otter.disk().apply([{ kind: "delete", table: "meta", key: "synced" }]);
  await two.start("otter");
  await two.pass(5_000);
  expect(await two.ask("otter", async (control) => control.status().syncing)).toBe(false);
});
