/**
 * Goal: a rotation is refused if it would split the cluster, and only members get the secret.
 * Method: whole engines in virtual time. test/sim/stories has the crashes.
 */
import { expect, test } from "vitest";

import { knownSecrets } from "../../../../src/core/access/keyring.ts";
import { foundingKeyring } from "../../../doubles/memory-keyring.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

async function start() {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {} });
  const rotate = () => cluster.ask("rabbit", (control) => control.rotateSecret());
  return { ...cluster, rotate };
}

test("is refused on the small side of a partition", async () => {
  const { machines, rotate, sees } = await start();
  machines.otter.suspend();
  machines.badger.suspend();
  await sees("rabbit", "otter", "dead");
  await sees("rabbit", "badger", "dead");
  await expect(rotate()).rejects.toMatchObject({
    code: "NODE_AWAY",
    details: { nodes: ["badger", "otter"] },
  });
  expect(machines.rabbit.disk().keyring).toEqual(foundingKeyring);
});

test("does not switch while a live member cannot store the secret, and says so", async () => {
  const { machines, rotate, ask } = await start();
  const problems = () => ask("rabbit", async (control) => control.status().problems);
  machines.otter.disk().fault = { isWritten: false, isUnreadable: false };
  await expect(rotate()).rejects.toMatchObject({ code: "NODE_AWAY", details: { node: "otter" } });
  expect(machines.rabbit.disk().keyring.active).toEqual(foundingKeyring.active);
  expect(await problems()).toEqual([expect.stringContaining("is not finished")]);

  machines.otter.disk().fault = undefined;
  expect(await rotate()).toMatchObject({ nodes: ["badger", "otter", "rabbit"] });
  expect(await problems()).toEqual([]);
});

test("waits for a member that is restarting", async () => {
  const { machines, rotate, sees, pass } = await start();
  machines.otter.killDaemon();
  await sees("rabbit", "otter", "dead");
  const rotation = machines.rabbit.ask((control) => control.rotateSecret());
  await pass(2_000);
  machines.otter.startDaemon();
  await pass(2_000);
  expect(await rotation).toMatchObject({ away: [], interrupted: [] });
  expect((await rotate()).nodes).toHaveLength(3);
});

test("a removed node stays out, also with a new identity, and a non-member is cut off", async () => {
  const { machines, rotate, ask, sees, stranger, pass, start: restart } = await start();
  machines.badger.killDaemon();
  await sees("rabbit", "badger", "dead");
  await ask("rabbit", (control) => control.removeNode("badger"));
  const outsider = await stranger("otter");
  expect(await rotate()).toMatchObject({ nodes: ["otter", "rabbit"], away: [] });

  machines.badger.loseKey();
  await restart("badger");
  await pass(20_000);
  expect(outsider.status().connected).toEqual([]);
  expect(await ask("rabbit", (control) => control.nodes())).toHaveLength(2);
  expect(knownSecrets(machines.badger.disk().keyring)).toHaveLength(1);
});

test("names an absent member, even if a stored secret cannot change without it", async () => {
  const { machines, ask, sees } = await startVirtualCluster({ otter: {}, rabbit: {} });
  await ask("otter", (control) => control.setSecret("PASSWORD", "hunter2hunter2", "test"));
  machines.otter.killDaemon();
  await sees("rabbit", "otter", "dead");
  const rotation = await ask("rabbit", (control) => control.rotateSecret());
  expect(rotation).toMatchObject({ nodes: ["rabbit"], away: ["otter"] });
});
