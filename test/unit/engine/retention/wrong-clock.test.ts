/**
 * Goal: one wrong clock deletes nothing, and the safeguard against it keeps nothing for ever.
 * Method: two whole engines in virtual time.
 */
import { expect, test } from "vitest";

import { weekly } from "../../../support/retention.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const day = 86_400_000;
const roundMs = 61_000;

async function start() {
  const cluster = await startVirtualCluster({
    server: { ...weekly, tags: ["server"] },
    desk: { ...weekly, tags: ["desk"] },
  });
  const { server, desk } = cluster.machines;
  const submit = (node) => cluster.submit(node, 10, { key: "result", tags: ["server"] });
  const { id } = await submit("server");
  await cluster.reaches("desk", id, "SUCCESS");
  return {
    ...cluster,
    server,
    desk,
    id,
    submitAgain: submit,
    async bootDeskAlone(stop = "killDaemon") {
      for (const machine of [server, desk]) {
        machine[stop](false);
        await cluster.until("it has stopped", async () => !machine.hasDaemon());
      }
      desk.clock.set(30 * day);
      await cluster.start("desk");
      await cluster.pass(roundMs);
    },
  };
}

test.each(["killDaemon", "stopDaemon"])(
  "after %s, a member that boots alone with a future date keeps tasks, keys and tokens",
  async (stop) => {
    const { server, desk, id, ...cluster } = await start();
    await cluster.ask("desk", (control) =>
      control.createAccessToken({ name: "ci", scope: "read", lifeMs: day }, "test"),
    );
    await cluster.bootDeskAlone(stop);
    expect(await cluster.submitAgain("desk")).toMatchObject({ state: "SUCCESS" });
    expect(desk.disk().rows("token")).toHaveLength(1);
    await cluster.start("server");
    await cluster.pass(roundMs);
    expect([server.disk().get("task", id)?.id, server.files().has(id)]).toEqual([id, true]);
  },
);

test("a member that stays alone trusts its clock after a day", async () => {
  const { desk, id, bootDeskAlone, pass } = await start();
  await bootDeskAlone();
  for (const isKept of [true, false]) {
    desk.suspend();
    await pass(0.9 * day);
    desk.resume();
    await pass(roundMs);
    expect(desk.disk().get("task", id) !== undefined).toBe(isKept);
  }
});

test("the clock of an absent member counts until that member is removed", async () => {
  const { server, desk, id, pass, ask } = await start();
  desk.killDaemon();
  server.clock.set(30 * day);
  await pass(roundMs);
  expect(server.disk().get("task", id)).toBeDefined();
  await ask("server", (control) => control.removeNode("desk"));
  await pass(roundMs);
  expect(server.disk().get("task", id)).toBeUndefined();
});

test("a task that ran on a node with a past date is kept for its whole retention", async () => {
  const { server, desk, submit, reaches, pass } = await start();
  desk.clock.set(-30 * day);
  const { id } = await submit("server", 10, { tags: ["desk"] });
  await reaches("server", id, "SUCCESS");
  for (const { clock } of [server, desk]) clock.set(6 * day);
  await pass(roundMs);
  expect(server.disk().get("task", id)).toBeDefined();
});
