/**
 * Goal: who cancels a task that hangs on nodes that are away hears what becomes of it and what
 * force does; and the truth replaces what was given up, once it is known.
 * Method: three whole engines in virtual time, of which badger alone has the tag gpu.
 */
import { beforeEach, expect, it } from "vitest";

import { startVirtualCluster, type VirtualCluster } from "../../../support/virtual-cluster.ts";

let cluster: VirtualCluster<"rabbit" | "otter" | "badger">;

beforeEach(async () => {
  cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: { tags: ["gpu"] } });
});

async function runningOnBadger(runMs: number): Promise<string> {
  const { id } = await cluster.submit("rabbit", runMs, { tags: ["gpu"] });
  await cluster.reaches("rabbit", id, "RUNNING");
  return id;
}

it("a cancel says that the task is stopped when its node is back, and it is", async () => {
  const id = await runningOnBadger(600_000);
  cluster.machines.badger.killDaemon();
  await cluster.reaches("rabbit", id, "HELD");
  expect(await cluster.ask("rabbit", (control) => control.cancel(id))).toMatchObject({
    state: "HELD",
    reason: expect.stringMatching(/; the task will be stopped when badger is back$/),
  });
  await cluster.start("badger");
  await cluster.reaches("rabbit", id, "STOPPED");
});

it("a node that is cut off says how its own task is cancelled all the same, and does so", async () => {
  const id = await runningOnBadger(600_000);
  const { rabbit, otter, badger } = cluster.machines;
  for (const machine of [rabbit, otter]) machine.killDaemon();
  await cluster.reaches("badger", id, "HELD");
  await expect(cluster.ask("badger", (control) => control.cancel(id))).rejects.toThrow(
    /blanket cancel --force \w{8}` gives it up now and stops its processes on this node\.$/,
  );
  const given = await cluster.ask("badger", (control) => control.cancel(id, true));
  expect(given).toMatchObject({ state: "LOST", reason: "given up by an operator" });
  await cluster.until("its command has ended", async () => badger.keeper().running() === 0);
  await cluster.start("rabbit", "otter");
  for (const name of ["rabbit", "badger"] as const) await cluster.reaches(name, id, "STOPPED");
});

it("a task that was given up shows how it truly ended, once its node tells", async () => {
  const id = await runningOnBadger(60_000);
  cluster.machines.badger.killDaemon();
  await cluster.reaches("rabbit", id, "HELD");
  expect(await cluster.ask("rabbit", (control) => control.cancel(id, true))).toMatchObject({
    state: "LOST",
  });
  await cluster.pass(60_000);
  await cluster.start("badger");
  for (const name of ["rabbit", "otter", "badger"] as const) {
    expect(await cluster.reaches(name, id, "SUCCESS")).toMatchObject({ exitCode: 0 });
  }
});

it("a node that finds out about a cancel by itself ends the task", async () => {
  const id = await runningOnBadger(600_000);
  cluster.weather.cut("rabbit", "badger");
  const cancelled = cluster.machines.rabbit.ask((control) => control.cancel(id));
  const isDecided = (): boolean => {
    const value = cluster.machines.otter.disk().get("task", id)?.decided.value;
    return value?.phase === "CLAIMED" && value.stop;
  };
  for (let tries = 0; tries < 1_000 && !isDecided(); tries += 1) await cluster.pass(5);
  expect(isDecided()).toBe(true);
  await expect(cluster.ask("badger", (control) => control.resume(id))).rejects.toThrow(/RUNNING/);
  cluster.weather.mend("rabbit", "badger");
  await cluster.reaches("rabbit", id, "STOPPED");
  expect(await cancelled).toMatchObject({ state: "STOPPED" });
});
