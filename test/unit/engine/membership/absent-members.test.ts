/**
 * Goal: commands that need most of the members do not count those that sleep.
 * Method: whole engines in virtual time: a server and two desktops.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

type Name = "server" | "desk1" | "desk2";

async function seenFrom(node: Name, ...off: readonly Name[]) {
  const desk = { sleeps: true };
  const cluster = await startVirtualCluster({ server: {}, desk1: desk, desk2: desk });
  for (const name of off) cluster.machines[name].killDaemon();
  for (const name of off) await cluster.sees(node, name, "dead");
  return {
    rotate: () => cluster.ask(node, (control) => control.rotateSecret()),
    async leftOutOfBackup() {
      const items = await cluster.ask(node, (control) => Array.fromAsync(control.backup({})));
      return items.filter((item) => item.kind === "left-out" && /server|desk/.test(item.what));
    },
  };
}

it("backs up while the desktops are off, and names them", async () => {
  const { leftOutOfBackup } = await seenFrom("server", "desk1", "desk2");
  const what = expect.stringContaining("desk1");
  expect(await leftOutOfBackup()).toMatchObject([{ what, isMissing: false }]);
});

it("rotates the secret while the desktops are off, and names them", async () => {
  const { rotate } = await seenFrom("server", "desk1", "desk2");
  expect(await rotate()).toMatchObject({ nodes: ["server"], away: ["desk1", "desk2"] });
});

it("does not take two desktops without their server for a majority", async () => {
  const { rotate, leftOutOfBackup } = await seenFrom("desk1", "server");
  expect(await leftOutOfBackup()).toMatchObject([{ isMissing: true }]);
  await expect(rotate()).rejects.toMatchObject({ code: "NODE_AWAY" });
});
