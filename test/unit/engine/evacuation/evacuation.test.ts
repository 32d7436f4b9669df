/**
 * Goal: removing or evacuating nodes strands nothing, and says so truthfully if it would.
 * Method: whole engines in virtual time. The simulator's stories cover long sequences of changes.
 */
import { describe, expect, it } from "vitest";

import { startVirtualCluster, type VirtualCluster } from "../../../support/virtual-cluster.ts";

type Name = "rabbit" | "otter" | "badger";
type Cluster = VirtualCluster<Name>;

const unrunnable = { tags: ["nowhere"] };
const dayMs = 24 * 3_600_000;

async function startThree(): Promise<Cluster> {
  const cluster = await startVirtualCluster({
    rabbit: { tags: ["rabbit"] },
    otter: { tags: ["otter"] },
    badger: { tags: ["badger"] },
  });
  // The key space grows to three voters.
  await cluster.pass(5_000);
  return cluster;
}

const find = (cluster: Cluster, id: string) => cluster.ask("rabbit", (control) => control.find(id));

async function kill(cluster: Cluster, ...names: Name[]): Promise<void> {
  for (const name of names) cluster.machines[name].killDaemon();
  for (const name of names) await cluster.sees("rabbit", name, "dead");
}

const progressOf = (cluster: Cluster, name: Name) =>
  cluster.ask("rabbit", (control) => control.evacuationProgress(name));

async function evacuate(cluster: Cluster, ...names: Name[]): Promise<void> {
  await cluster.ask("rabbit", (control) => control.evacuate(names));
  for (const name of names) {
    await cluster.until(`${name} is safe`, async () => (await progressOf(cluster, name)).isSafe);
  }
}

describe("removing a node", () => {
  it("returns once its votes have moved, and can be repeated", async () => {
    const cluster = await startThree();
    const { id } = await cluster.submit("badger", 0, unrunnable);
    // The Create goes to only one of the other voters.
    await find(cluster, id);
    await kill(cluster, "badger");
    const remove = () => cluster.ask("rabbit", (control) => control.removeNode("badger"));
    expect(await remove()).toMatchObject({ votes: 1, stranded: 0, remaining: 0 });
    expect((await find(cluster, id)).voters).toHaveLength(1);
    expect(await remove()).toMatchObject({ votes: 0, remaining: 0 });
  });

  it("counts blocked and stranded tasks before and after", async () => {
    const cluster = await startThree();
    const { id } = await cluster.submit("rabbit", 0, unrunnable);
    await kill(cluster, "otter", "badger");
    const preview = (...names: Name[]) =>
      cluster.ask("rabbit", (control) => control.previewRemoval(names));
    expect(await preview("otter")).toMatchObject({
      stranded: 0,
      blocked: 1,
      blockedBy: ["badger"],
    });
    expect(await preview("otter", "badger")).toMatchObject({ stranded: 1, blocked: 0 });
    expect(await preview()).toMatchObject({ stranded: 0, blocked: 1 });
    for (const name of ["otter", "badger"]) {
      await cluster.ask("rabbit", (control) => control.removeNode(name));
    }
    expect(await preview()).toMatchObject({ stranded: 1, strandedIds: [id] });
    await cluster.ask("rabbit", (control) => control.cancel(id, true));
    expect(await preview()).toMatchObject({ stranded: 0 });
  });

  it("counts the tasks whose files it would lose, until an evacuation has copied them", async () => {
    const cluster = await startThree();
    const { id } = await cluster.submit("badger", 0, { tags: ["badger"] });
    await cluster.reaches("rabbit", id, "SUCCESS");
    const preview = () => cluster.ask("rabbit", (control) => control.previewRemoval(["badger"]));
    expect(await preview()).toMatchObject({ filesLost: 1 });
    await evacuate(cluster, "badger");
    expect(await preview()).toMatchObject({ filesLost: 0 });
  });

  it("counts the waiting tasks that are pinned to it", async () => {
    const cluster = await startThree();
    await cluster.submit("rabbit", 0, { tags: ["node:badger", "nowhere"] });
    const preview = (name: Name) =>
      cluster.ask("rabbit", (control) => control.previewRemoval([name]));
    expect([await preview("badger"), await preview("otter")]).toMatchObject([
      { pinned: 1 },
      { pinned: 0 },
    ]);
  });

  it("does not interrupt a leased attempt, even if its daemon then restarts", async () => {
    const cluster = await startThree();
    const { id } = await cluster.submit("rabbit", 60_000, { type: "again", tags: ["rabbit"] });
    await cluster.reaches("rabbit", id, "RUNNING");
    await kill(cluster, "badger");
    await cluster.ask("rabbit", (control) => control.removeNode("badger"));
    expect((await find(cluster, id)).voters).toEqual(["rabbit"]);
    cluster.machines.rabbit.killDaemon();
    await cluster.start("rabbit");
    expect(await cluster.reaches("rabbit", id, "SUCCESS")).toMatchObject({ attempt: 1 });
  });

  it("strands nothing if two drained nodes stop before either is removed", async () => {
    const cluster = await startThree();
    const { id } = await cluster.submit("otter", 0, { ...unrunnable, key: "monday" });
    for (const name of ["otter", "badger"] as const) {
      await cluster.ask("rabbit", (control) => control.drain(name));
      cluster.machines[name].stopDaemon(false);
      await cluster.sees("rabbit", name, "left");
    }
    expect(await find(cluster, id)).toMatchObject({ state: "WAITING", voters: ["rabbit"] });
    const keyed = await cluster.submit("rabbit", 0, { ...unrunnable, key: "tuesday" });
    expect(keyed.state).toBe("WAITING");
  });
});

describe("an evacuation", () => {
  it("moves votes, keys and the uploads of ended tasks off two nodes at once", async () => {
    const cluster = await startThree();
    // Only otter gets the upload.
    await kill(cluster, "badger");
    await cluster.sees("otter", "badger", "dead");
    const content = ReadableStream.from([new Uint8Array(3)]);
    const blob = await cluster.ask("otter", (control) => control.upload(content));
    const ended = await cluster.submit("otter", 0, {
      tags: ["otter"],
      files: [{ path: "data", ...blob }],
    });
    await cluster.reaches("rabbit", ended.id, "SUCCESS");
    const files = cluster.machines.rabbit.files();
    expect(await files.hasBlob(blob.sha256)).toBe(false);
    await cluster.start("badger");
    await cluster.sees("rabbit", "badger", "alive");
    const keyed = { ...unrunnable, key: "monday" };
    const { id } = await cluster.submit("badger", 0, keyed);

    await evacuate(cluster, "otter", "badger");
    const late = await cluster.submit("otter", 0, unrunnable);
    expect(late.voters).toEqual(["rabbit"]);
    await kill(cluster, "otter", "badger");

    expect(await files.hasBlob(blob.sha256)).toBe(true);
    expect(await cluster.submit("rabbit", 0, keyed)).toMatchObject({ id, state: "WAITING" });
    expect(await cluster.submit("rabbit", 0, { ...keyed, key: "tuesday" })).toMatchObject({
      state: "WAITING",
    });
  });

  it("waits for a running task, and uncordon cancels it", async () => {
    const cluster = await startThree();
    const { id } = await cluster.submit("badger", 30_000, { type: "again", tags: ["badger"] });
    await cluster.reaches("rabbit", id, "RUNNING");
    await cluster.ask("rabbit", (control) => control.evacuate(["badger"]));
    cluster.machines.badger.killDaemon();
    await cluster.start("badger");
    await cluster.pass(10_000);
    expect(await progressOf(cluster, "badger")).toMatchObject({ isSafe: false, running: 1 });
    expect(await cluster.reaches("rabbit", id, "SUCCESS")).toMatchObject({ attempt: 1 });

    await cluster.ask("rabbit", (control) => control.cordon("badger", false));
    await expect(progressOf(cluster, "badger")).rejects.toMatchObject({
      code: "TRANSITION_ILLEGAL",
    });
    expect((await cluster.submit("rabbit", 0, unrunnable)).voters).toHaveLength(3);
  });

  it("is not safe while a vote has no quorum", async () => {
    const cluster = await startThree();
    await cluster.submit("rabbit", 0, unrunnable);
    await cluster.ask("rabbit", (control) => control.evacuate(["rabbit"]));
    await kill(cluster, "otter", "badger");
    await cluster.pass(10_000);
    expect(await progressOf(cluster, "rabbit")).toMatchObject({
      isSafe: false,
      votes: 2,
      problem: expect.any(String),
    });
  });

  it("is refused, and marks no node, if it could not finish", async () => {
    const cluster = await startThree();
    const refused = (code: string, ...names: string[]) =>
      expect(cluster.ask("rabbit", (control) => control.evacuate(names))).rejects.toMatchObject({
        code,
      });
    await refused("TRANSITION_ILLEGAL", "rabbit", "otter", "badger");
    await refused("NODE_UNKNOWN", "otter", "hare");
    await kill(cluster, "badger");
    await refused("NODE_AWAY", "otter", "badger");
    await cluster.start("badger");
    await cluster.sees("rabbit", "badger", "alive");
    const nodes = await cluster.ask("rabbit", (control) => control.nodes());
    expect(nodes.filter(({ cordoned }) => cordoned)).toEqual([]);
  });
});

it("a retry of a task that was given up keeps its start time and its deadline", async () => {
  const cluster = await startThree();
  const notBefore = cluster.machines.rabbit.clock.now() + dayMs;
  const times = { notBefore, expires: notBefore + dayMs };
  const held = await cluster.submit("rabbit", 0, times);
  const cancelled = await cluster.submit("rabbit", 0, times);
  await kill(cluster, "otter", "badger");
  const pending = await cluster.submit("rabbit", 0, { ...times, key: "monday" });
  await cluster.ask("rabbit", (control) => control.cancel(cancelled.id, true));
  for (const { id } of [held, cancelled, pending]) {
    const retry = await cluster.ask("rabbit", (control) => control.retry(id, "test", true));
    expect(retry).toMatchObject({
      state: "SCHEDULED",
      notBefore: held.notBefore,
      expires: held.expires,
    });
  }
});
