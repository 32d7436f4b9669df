/**
 * Goal: a node that is stopped leaves no waiting task behind that others could run, and a restart
 * does not change which machine the work depends on.
 * Method: two whole engines in virtual time: with two, each task is decided by the node that took
 * it.
 */
import { expect, it } from "vitest";

import { range } from "../../../support/group-cluster.ts";
import { startHomeCluster } from "../../../support/home-cluster.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it("leaves its waiting tasks to the other node, which runs them", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {} });
  const running = [await cluster.submit("rabbit", 20_000), await cluster.submit("rabbit", 20_000)];
  for (const { id } of running) await cluster.reaches("otter", id, "RUNNING");
  const waiting = await cluster.submit("rabbit", 0);
  expect(waiting).toMatchObject({ state: "WAITING", voters: ["rabbit"] });
  cluster.machines.rabbit.stopDaemon(false);
  expect(await cluster.reaches("otter", waiting.id, "SUCCESS")).toMatchObject({ node: "otter" });
  await cluster.start("rabbit");
  for (const { id } of [...running, waiting]) await cluster.reaches("rabbit", id, "SUCCESS");
});

it("leaves none to a node that has just died, and runs them once it is back", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {} });
  const { rabbit, otter } = cluster.machines;
  const running = [await cluster.submit("rabbit", 20_000), await cluster.submit("rabbit", 20_000)];
  for (const { id } of running) await cluster.reaches("otter", id, "RUNNING");
  const { id } = await cluster.submit("rabbit", 0);
  otter.cutPower();
  rabbit.stopDaemon(false);
  await cluster.until("rabbit has stopped", async () => !rabbit.hasDaemon());
  await cluster.start("rabbit");
  expect(await cluster.reaches("rabbit", id, "SUCCESS")).toMatchObject({ voters: ["rabbit"] });
});

const pair = { server: {}, desk: {} };

it("keeps its schedules, secrets and pinned tasks, so it needs no other machine to go on", async () => {
  const home = await startHomeCluster(pair);
  await home.addSchedule("backup");
  await home.setSecret("KEY");
  home.script.array = { runMs: 1_000 };
  const array = await home.job("array", { ...range(9, { maxParallel: 1 }), tags: ["server"] });
  await home.stop("server");
  await home.stop("desk");
  await home.start("server");
  expect((await home.ended(array)).state).toBe("SUCCESS");
  expect(await home.ticksIn("backup", 10_000)).toHaveLength(5);
  await home.setSecret("KEY");
});

it("gets back the tasks that it has handed over, with the members launched meanwhile", async () => {
  const home = await startHomeCluster(pair);
  home.script.array = { runMs: 2_000 };
  const array = await home.job("array", range(90));
  await home.stop("server");
  await home.pass(10_000);
  expect((await home.find(array)).voters).toEqual(["desk"]);
  await home.start("server");
  await home.at((control) => control.cordon("desk", true));
  await home.pass(15_000);
  home.machines.desk.suspend();
  expect((await home.ended(array)).state).toBe("SUCCESS");
});

it("hands over everything after a drain, and gets it back when it is uncordoned", async () => {
  const home = await startHomeCluster(pair);
  await home.addSchedule("backup");
  await home.at((control) => control.drain("server"));
  await home.stop("server");
  expect(await home.ticksIn("backup", 10_000)).toHaveLength(5);
  await home.setSecret("KEY");
  await home.start("server");
  await home.pass(15_000);
  expect(await home.votersOf("backup")).toEqual(["desk"]);
  await home.at((control) => control.cordon("server", false));
  await home.pass(10_000);
  await home.turnOff("desk", "freeze");
  expect(await home.ticksIn("backup", 10_000)).toHaveLength(5);
  for (const name of ["KEY", "NEW"]) await home.setSecret(name);
});

/** The drained server stops while it is the only voter of a task, and the desk does not respond. */
async function stopBesideFrozenDesk() {
  const home = await startHomeCluster(pair);
  const { id } = await home.job("waits", { tags: ["nowhere"] });
  await home.at((control) => control.drain("server"));
  home.machines.desk.suspend();
  home.machines.server.stopDaemon(false);
  const stopped = () => home.until("it has stopped", async () => !home.machines.server.hasDaemon());
  return { home, id, stopped };
}

it("waits after a drain for a node that stalls for a few seconds", async () => {
  const { home, id, stopped } = await stopBesideFrozenDesk();
  await home.pass(3_000);
  home.machines.desk.resume();
  await stopped();
  expect(await home.at((control) => control.find(id), "desk")).toMatchObject({ voters: ["desk"] });
});

it("stops after a drain although the other node never responds", async () => {
  const { home } = await stopBesideFrozenDesk();
  await home.pass(21_000);
  expect(home.machines.server.hasDaemon()).toBe(false);
});
