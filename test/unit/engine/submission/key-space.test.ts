/**
 * Goal: keys make their tasks, with the voters of now, where a disk's word on who decides about
 * them is damaged or out of date.
 * Method: whole engines in virtual time, whose disks are changed between two daemons. Among fewer
 * than three, rabbit decides about keys alone.
 */
import { expect, it } from "vitest";

import type { RegisterState } from "../../../../src/core/register/acceptor-state.ts";
import { keySpaceId } from "../../../../src/engine/consensus/key-space.ts";
import { sha256 } from "../../../../src/node/sha256.ts";
import type { SimDisk } from "../../../sim/host/sim-disk.ts";
import type { Voice } from "../../../sim/network/voice.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const keySpace = keySpaceId(sha256);
const key = "weekly";

async function startThreeVoters() {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {} });
  const disks = Object.values(cluster.machines).map((machine) => machine.disk());
  await cluster.until("all decide about keys", async () =>
    disks.every((disk) => disk.get("task", keySpace)?.chain.at(-1)?.voters.length === 3),
  );
  return cluster;
}

/** In the middle of a move: no key makes a task before that ends, and it takes this vote. */
function loseOnlyVote(disk: SimDisk): void {
  disk.apply([{ kind: "put", table: "meta", key: "keysSealed", value: 0 }]);
  disk.damage("register", `${keySpace}/0`);
}

it("a founder whose record is damaged hears from the others who decides", async () => {
  const cluster = await startThreeVoters();
  const { rabbit } = cluster.machines;
  for (const machine of Object.values(cluster.machines)) machine.killDaemon();
  rabbit.disk().damage("task", keySpace);
  await cluster.start("rabbit");
  await expect(cluster.submit("rabbit", 0, { key })).rejects.toMatchObject({
    code: "TASK_UNDECIDED",
  });
  await cluster.start("otter", "badger");
  await cluster.until("it has heard", async () => !rabbit.disk().isDamaged("task", keySpace));
  const { id } = await cluster.submit("rabbit", 0, { key });
  expect((await cluster.reaches("rabbit", id, "SUCCESS")).voters).toHaveLength(3);
});

it("the only voter begins anew where its vote is damaged", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {} });
  const { rabbit } = cluster.machines;
  rabbit.killDaemon();
  loseOnlyVote(rabbit.disk());
  await cluster.start("rabbit");
  const { id } = await cluster.submit("rabbit", 0, { key });
  await cluster.pass(30_000);
  expect((await cluster.ask("rabbit", (control) => control.find(id))).state).toBe("SUCCESS");
});

it("a founder without others begins anew where its record is damaged, too", async () => {
  const cluster = await startVirtualCluster({ rabbit: {} });
  const { rabbit } = cluster.machines;
  rabbit.killDaemon();
  loseOnlyVote(rabbit.disk());
  rabbit.disk().damage("task", keySpace);
  await cluster.start("rabbit");
  expect((await cluster.submit("rabbit", 0, { key })).state).not.toBe("HELD");
});

it("whoever takes over waits for what a peer can't say, but not for a minute", async () => {
  const voice: Voice = (message) =>
    message.kind === "answer" && message.answer.kind === "branches" ? undefined : message;
  const cluster = await startVirtualCluster({ rabbit: {}, otter: { voice } });
  const { rabbit } = cluster.machines;
  rabbit.killDaemon();
  loseOnlyVote(rabbit.disk());
  await cluster.start("rabbit");
  await cluster.sees("rabbit", "otter", "alive");
  const { id } = await cluster.submit("rabbit", 0, { key });
  const find = () => cluster.ask("rabbit", (control) => control.find(id));
  await cluster.pass(30_000);
  expect(await find()).toMatchObject({ state: "HELD" });
  await cluster.pass(20_000);
  expect(await find()).toMatchObject({ state: "SUCCESS" });
});

it("a vote from before the keys moved names the voters of now once its task is known", async () => {
  const cluster = await startThreeVoters();
  const { rabbit, otter } = cluster.machines;
  rabbit.killDaemon();
  const { id } = await cluster.submit("otter", 0, { key, tags: ["nowhere"] });
  const register = `${id}/0`;
  const vote = otter.disk().get("register", register) as RegisterState;
  const value = { ...vote, voters: [rabbit.nodeId()] };
  rabbit.disk().apply([{ kind: "put", table: "register", key: register, value }]);
  await cluster.start("rabbit");
  await cluster.until("rabbit has the task", async () => rabbit.disk().get("task", id));
  expect(rabbit.disk().get("register", register)).toEqual(vote);
});

it("a node takes over only when a stopped one, which may know more keys, is back", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: { isLate: true } });
  const { rabbit, otter, badger } = cluster.machines;
  otter.killDaemon();
  await cluster.start("badger");
  await cluster.pass(20_000);
  const first = await cluster.submit("rabbit", 0, { key });
  await cluster.reaches("badger", first.id, "SUCCESS");
  const [founder, stale] = [rabbit.nodeId(), otter.disk().get("task", keySpace)];
  badger.stopDaemon(false);
  await cluster.pass(5_000);
  await cluster.start("otter");
  await cluster.pass(5_000);
  rabbit.cutPower();
  otter.killDaemon();
  otter.disk().apply([
    { kind: "put", table: "task", key: keySpace, value: stale },
    { kind: "delete", table: "task", key: first.id },
  ]);
  await cluster.start("otter");
  await cluster.pass(40_000);
  await cluster.ask("otter", (control) => control.removeNode(founder));
  await cluster.pass(90_000);
  expect((await cluster.submit("otter", 0, { key })).state).toBe("HELD");
  await cluster.start("badger");
  const next = await cluster.submit("otter", 0, { key: "other" });
  await cluster.reaches("otter", next.id, "SUCCESS");
  expect(["rabbit", "otter", "badger"].reduce((sum, name) => sum + cluster.starts(name), 0)).toBe(
    2,
  );
});

it.each([
  ["rabbit", "otter"],
  ["otter", "rabbit"],
] as const)("%s, whose record is damaged, waits for a stopped %s", async (damaged, stopped) => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {} });
  cluster.machines[stopped].stopDaemon(false);
  await cluster.pass(5_000);
  const disk = cluster.machines[damaged].disk();
  cluster.machines[damaged].killDaemon();
  disk.damage("task", keySpace);
  await cluster.start(damaged);
  await cluster.pass(60_000);
  await expect(cluster.submit(damaged, 0, { key })).rejects.toMatchObject({
    code: "TASK_UNDECIDED",
  });
  await cluster.start(stopped);
  await cluster.until("it has heard", async () => !disk.isDamaged("task", keySpace));
  await cluster.reaches(damaged, (await cluster.submit(damaged, 0, { key })).id, "SUCCESS");
});

it("a voter whose vote is damaged takes over only when a stopped node is back", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {} });
  const { rabbit, otter } = cluster.machines;
  otter.stopDaemon(false);
  await cluster.pass(5_000);
  rabbit.killDaemon();
  loseOnlyVote(rabbit.disk());
  await cluster.start("rabbit");
  await cluster.pass(60_000);
  const { id, state } = await cluster.submit("rabbit", 0, { key });
  expect(state).toBe("HELD");
  await cluster.start("otter");
  await cluster.reaches("rabbit", id, "SUCCESS");
});

it.each(["rabbit", "otter"] as const)(
  "%s creates types while the key space moves to three voters",
  { tags: ["smoke"] },
  async (name) => {
    const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: { isLate: true } });
    await cluster.start("badger");
    const epochs = () => cluster.machines.rabbit.disk().get("task", keySpace).chain.length;
    expect(epochs()).toBe(1);
    await cluster.ask(name, async (control) => {
      for (let count = 0; epochs() === 1; count += 1)
        await control.applyType({ name: `type${count}`, toml: 'command = "true"' }, "test");
    });
    expect(epochs()).toBe(2);
  },
);
