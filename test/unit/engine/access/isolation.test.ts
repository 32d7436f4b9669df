/**
 * Goal: people are isolated on all nodes or on none, and only an admin ends that.
 * Method: whole engines in virtual time. The simulator has the crashes and races.
 */
import { expect, test } from "vitest";

import { isolationFindings } from "../../../../src/present/health/isolation.ts";
import { startVirtualCluster, type VirtualMember } from "../../../support/virtual-cluster.ts";

const closed = { hasAccounts: true };

async function start<Name extends string>(members: Readonly<Record<Name, VirtualMember>>) {
  const cluster = await startVirtualCluster(members);
  const status = (name: Name) => cluster.ask(name, async (control) => control.status().isolation);
  const risks = (name: Name) => cluster.ask(name, async (control) => control.listIsolationRisks());
  async function restart(name: Name, hasAccounts: boolean): Promise<void> {
    const machine = cluster.machines[name];
    machine.killDaemon();
    machine.hasAccounts = hasAccounts;
    machine.startDaemon();
    await cluster.pass(10_000);
  }
  async function severities(name: Name): Promise<readonly string[]> {
    return isolationFindings(name, await status(name), await risks(name)).map(
      (each) => each.severity,
    );
  }
  return { ...cluster, status, risks, restart, severities };
}

test("a new node is isolated when it serves, and its secret needs no rotation", async () => {
  const cluster = await start({ rabbit: { ...closed, isLate: true } });
  await cluster.start("rabbit");
  expect(await cluster.status("rabbit")).toEqual({ state: "isolated", openNodes: [] });
  expect(await cluster.severities("rabbit")).toEqual(["ok"]);
});

test("a conversion waits for a node that is away, and ends with a rotation", async () => {
  const { machines, restart, status, risks, ask, severities } = await start({
    rabbit: {},
    otter: {},
    badger: {},
  });
  expect(await status("rabbit")).toBeUndefined();
  machines.badger.stopDaemon(false);
  await restart("rabbit", true);
  await restart("otter", true);
  expect(await status("rabbit")).toEqual({ state: "waiting", openNodes: ["badger"] });
  expect(await severities("rabbit")).toEqual(["bad"]);

  await restart("badger", true);
  expect(await status("otter")).toEqual({ state: "isolated", openNodes: [] });
  expect(await risks("otter")).toMatchObject([{ kind: "unrotated" }]);
  expect(await severities("otter")).toEqual(["note", "bad"]);
  await ask("rabbit", (control) => control.rotateSecret());
  expect(await risks("otter")).toEqual([]);
});

test("a rotation right after the last restart of a conversion counts", async () => {
  const cluster = await start({ rabbit: {}, otter: {} });
  for (const machine of Object.values(cluster.machines)) {
    machine.killDaemon();
    machine.hasAccounts = true;
  }
  await cluster.start("rabbit", "otter");
  await cluster.ask("rabbit", (control) => control.rotateSecret());
  await cluster.pass(10_000);
  expect(await cluster.status("rabbit")).toMatchObject({ state: "isolated" });
  expect(await cluster.risks("rabbit")).toEqual([]);
});

test("a task that arrives as isolation begins is copied before it is accepted", async () => {
  const { machines, pass, restart, submit, weather } = await start({ rabbit: {}, otter: {} });
  const { rabbit, otter } = machines;
  await restart("rabbit", true);
  otter.killDaemon();
  otter.hasAccounts = true;
  weather.slow("rabbit", "otter", 20);
  weather.slow("otter", "rabbit", 20);
  otter.startDaemon();
  const isIsolated = ({ disk }) => disk().get("meta", "isolation") === 1;
  while (!isIsolated(rabbit) && !isIsolated(otter)) await pass(1);
  const [first, second] = isIsolated(rabbit) ? [rabbit, otter] : [otter, rabbit];
  const { id } = await submit(first.name, 10);
  expect(second.disk().get("task", id)).toBeDefined();
});

test.for<[string, VirtualMember]>([
  ["without the setting", {}],
  ["that is temporary", { ...closed, borrowing: { name: "otter", temporary: {} } }],
])("a node %s cannot join, and gets no record", async ([, otter]) => {
  const cluster = await start({ rabbit: closed, otter: { ...otter, isLate: true } });
  const { machines, ask, risks } = cluster;
  await cluster.restart("otter", machines.otter.hasAccounts);
  await cluster.reaches("rabbit", (await cluster.submit("rabbit", 10)).id, "SUCCESS");

  expect(machines.otter.endReason()).toBe("accounts-required");
  expect(machines.otter.disk().rows("task")).toEqual([]);
  expect(await ask("rabbit", (control) => control.nodes())).toMatchObject([{ hasAccounts: true }]);
  expect(await risks("rabbit")).toEqual([{ kind: "refused-node", subject: "otter" }]);
  await ask("rabbit", (control) => control.rotateSecret());
  expect(await risks("rabbit")).toEqual([]);
});

test("a member restarts without the setting only after an admin has ended isolation", async () => {
  const { machines, restart, status, ask, risks } = await start({ rabbit: closed, otter: closed });
  await restart("otter", false);
  expect(machines.otter.isServing()).toBe(false);
  await restart("otter", true);

  expect(await ask("otter", (control) => control.liftIsolation())).toBe(true);
  expect(await ask("rabbit", (control) => control.liftIsolation())).toBe(false);
  await restart("rabbit", true);
  expect(await status("rabbit")).toMatchObject({ state: "lifted" });
  await restart("otter", false);
  expect(await status("rabbit")).toEqual({ state: "waiting", openNodes: ["otter"] });

  await restart("otter", true);
  expect(await status("rabbit")).toMatchObject({ state: "isolated" });
  expect(await risks("rabbit")).toMatchObject([{ kind: "unrotated" }]);
});

test("a node that missed the end of isolation does not shut the others out", async () => {
  const { machines, restart, status, ask, sees } = await start({
    rabbit: closed,
    otter: closed,
    badger: closed,
  });
  machines.badger.killDaemon();
  await ask("rabbit", (control) => control.liftIsolation());
  await restart("rabbit", false);
  await restart("otter", false);
  await restart("badger", true);
  expect(await status("badger")).toEqual({ state: "waiting", openNodes: ["otter", "rabbit"] });
  expect(machines.rabbit.endReason()).toBeUndefined();
  await restart("badger", false);
  await sees("rabbit", "badger", "alive");
});

test("only a token that runs any command without a person is a risk", async () => {
  const { ask, risks } = await start({ rabbit: closed });
  for (const token of [
    { name: "ci", scope: "submit" },
    { name: "studio", scope: "submit", types: ["plain"] },
    { name: "ann", scope: "submit", account: "ann" },
    { name: "board", scope: "read" },
    { name: "boss", scope: "admin" },
  ] as const) {
    await ask("rabbit", (control) => control.createAccessToken(token, "test"));
  }
  expect(await risks("rabbit")).toEqual([{ kind: "token", subject: "ci" }]);
});
