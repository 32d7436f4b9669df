/**
 * Goal: a recovery holds in the situations that operators of other quorum systems have reported.
 * Method: whole engines in virtual time run an array, and some of them lose their power.
 */
import { expect, test } from "vitest";

import { shortNodeId } from "../../../src/core/membership/member.ts";
import { range, startGroupCluster, trio } from "../../support/group-cluster.ts";

/** Loses these machines while an array of 40 is running. */
async function disaster(lost, names = trio) {
  const cluster = await startGroupCluster(names);
  const { at, machines, job, script, pass, sees, until, ended, labels } = cluster;
  script.a = { runMs: 2_000 };
  const array = await job("a", range(40));
  await pass(3_000);
  for (const name of lost) machines[name].cutPower();
  for (const name of lost) await sees("rabbit", name, "dead");
  return {
    ...cluster,
    async recover(nodes = lost) {
      await at((control) => control.recover(nodes));
      const isSettled = async () => (await at((control) => control.recover([]))).remaining === 0;
      await until("it is settled", isSettled);
    },
    async expectEachRanOnce() {
      await pass(60_000);
      await ended(array);
      expect([labels().length, new Set(labels()).size]).toEqual([40, 40]);
    },
  };
}

test("exactly half of six nodes are lost", async () => {
  const lost = ["otter", "badger", "fox"];
  const { recover, expectEachRanOnce } = await disaster(lost, ["rabbit", ...lost, "owl", "hare"]);
  await recover();
  await expectEachRanOnce();
});

test("the removed nodes return with their disks, and learn that they must exit", async () => {
  const lost = ["otter", "badger"];
  const { recover, machines, runs, pass, expectEachRanOnce } = await disaster(lost);
  await recover();
  const before = runs.length;
  for (const name of lost) {
    machines[name].restorePower();
    machines[name].startDaemon();
  }
  for (let ms = 0; lost.some((name) => machines[name].hasDaemon()) && ms < 5_000; ms += 1) {
    for (const name of lost) if (machines[name].endReason()) machines[name].killDaemon();
    await pass(1);
  }
  await expectEachRanOnce();
  expect(runs.slice(before).flatMap(({ node }) => (node === "rabbit" ? [] : node))).toEqual([]);
});

test("the machines were reinstalled under their old names before the recovery", async () => {
  const lost = ["otter", "badger"];
  const { recover, machines, start, pass, at, list } = await disaster(lost);
  for (const name of lost) {
    machines[name].loseDisk();
    machines[name].restorePower();
  }
  await start(...lost);
  await pass(10_000);
  await recover();
  await pass(60_000);
  const nodes = await at((control) => control.nodes());
  expect(nodes.map(({ state }) => state)).toEqual(["alive", "alive", "alive"]);
  expect(await list({})).toMatchObject([{ state: "ERROR", group: { succeeded: 36, failed: 4 } }]);
});

test("the survivor is killed in the middle of the recovery", async () => {
  const lost = ["otter", "badger"];
  const { recover, machines, start, pass, expectEachRanOnce } = await disaster(lost);
  void machines.rabbit.ask((control) => control.recover(lost));
  await pass(5);
  machines.rabbit.killDaemon();
  await start("rabbit");
  await pass(30_000);
  await recover();
  await expectEachRanOnce();
});

test("a recovery changes nothing in a healthy cluster", async () => {
  const { recover, at, expectEachRanOnce } = await disaster([]);
  await recover();
  expect(await at((control) => control.nodes())).toHaveLength(3);
  await expectEachRanOnce();
});

test("a forced retry makes a new plan if only the lost node had the old one", async () => {
  const cluster = await startGroupCluster(["rabbit", "otter"]);
  const { workflow, script, started, machines, sees, at, ended, pass } = cluster;
  script.slow = { runMs: 10_000 };
  const run = await workflow('[steps]\nslow = { command = "slow" }');
  await started("slow");
  await pass(1_000);
  machines.rabbit.cutPower();
  machines.otter.files().loseBlobs();
  machines.otter.killDaemon();
  await cluster.start("otter");
  await sees("otter", "rabbit", "dead");
  await at((control) => control.removeNode("rabbit"));
  await pass(10_000);
  const copy = await at((control) => control.retry(run.id, "test", true));
  expect((await ended(copy)).state).toBe("SUCCESS");
});

test("a forced retry fails while a node that may have the old plan is unreachable", async () => {
  const cluster = await startGroupCluster(["rabbit", "otter"]);
  const { workflow, apply, script, started, machines, sees, at, list, pass } = cluster;
  script.slow = { runMs: 10_000 };
  const steps = '[steps]\nquick = { command = "quick" }\nslow = { command = "slow" }';
  const run = await workflow(steps);
  await started("slow");
  await apply("flow", `${steps}\nextra = { command = "extra" }`);
  await pass(1_000);
  machines.rabbit.cutPower();
  machines.otter.files().loseBlobs();
  machines.otter.killDaemon();
  await cluster.start("otter");
  await sees("otter", "rabbit", "dead");
  await expect(at((control) => control.retry(run.id, "test", true))).rejects.toMatchObject({
    code: "NODE_AWAY",
    details: { node: "rabbit" },
  });
  expect(await list({})).toMatchObject([{ id: run.id, state: "HELD" }]);
});

test("a recovery also removes a voter that no remaining node has heard of", async () => {
  const { at, job, ended, machines, start, sees, pass } = await startGroupCluster();
  await pass(10_000);
  await at((control) => control.setPoolLimit("db", 1));
  const waiting = await job("waiting", {
    pool: "db",
    notBefore: machines.rabbit.clock.now() + 9_000,
  });
  const unknown = machines.badger.nodeId();
  for (const name of ["otter", "badger"]) machines[name].cutPower();
  machines.rabbit.killDaemon();
  machines.rabbit.disk().apply([{ kind: "delete", table: "member", key: unknown }]);
  await start("rabbit");
  await sees("rabbit", "otter", "dead");
  await pass(10_000);
  const { nodes } = await at((control) => control.recover(["otter"], true));
  expect(nodes).toEqual(["otter", expect.stringContaining(shortNodeId(unknown))]);
  expect(await at((control) => control.recover(["otter"]))).toMatchObject({ remaining: 0 });
  for (const task of [waiting, await job("new", { pool: "db", key: "new" })])
    expect((await ended(task)).state).toBe("SUCCESS");
});

test("an unknown voter does not keep a node that is still joining from recovering", async () => {
  const { at, job, ended, machines, start, pass } = await startGroupCluster();
  await pass(10_000);
  const waiting = await job("waiting", { notBefore: machines.rabbit.clock.now() + 9_000 });
  await pass(1_000);
  for (const name of ["rabbit", "badger"]) machines[name].cutPower();
  machines.otter.killDaemon();
  machines.otter.disk().apply([
    { kind: "delete", table: "member", key: machines.badger.nodeId() },
    { kind: "delete", table: "meta", key: "synced" },
  ]);
  await start("otter");
  await pass(15_000);
  // It waits to sync with rabbit until that node is removed.
  const recover = (isDryRun) => at((control) => control.recover(["rabbit"], isDryRun));
  expect((await recover(true)).nodes).toHaveLength(2);
  await expect(recover(false)).rejects.toMatchObject({ code: "NODE_SYNCING" });
  await pass(2_000);
  expect(await recover(false)).toMatchObject({ remaining: 0 });
  expect((await ended(waiting)).state).toBe("SUCCESS");
});
