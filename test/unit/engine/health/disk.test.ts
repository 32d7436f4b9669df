/**
 * Goal: work avoids a node that is short of disk space, and people hear of it in time, and once.
 * Method: whole engines in virtual time.
 */
import { expect, it } from "vitest";

import { diskProblem } from "../../../../src/core/health/disk.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { ops, startNotifying } from "../../../support/notifying-cluster.ts";

const plenty = 2 ** 39;
const quiet = { notify: undefined };

it("leaves waiting tasks to other nodes, and starts its own again when it has room", async () => {
  const { cluster, at, submit, schedule } = await startNotifying(["rabbit", "otter"], {
    rabbit: { tags: ["rabbit", "node:rabbit"] },
    otter: { tags: ["node:otter"] },
  });
  const { rabbit } = cluster.machines;
  rabbit.setFreeBytes(2 ** 20);
  await cluster.pass(3_000);
  const anywhere = await submit(0, quiet);
  expect(await cluster.reaches("rabbit", anywhere.id, "SUCCESS")).toMatchObject({ node: "otter" });

  const pinned = await submit(0, { ...quiet, tags: ["rabbit"] });
  await schedule({ when: "@yearly", nodes: "all" });
  const runs = await at((control) => control.runSchedule("job", "test"), "otter");
  expect(runs).toHaveLength(2);
  const array = await submit(0, { ...quiet, array: { items: { kind: "nodes" } } });
  expect(array.group.total).toBe(2);
  await cluster.pass(10_000);
  for (const name of ["rabbit", "otter"]) {
    expect(await at((control) => control.find(pinned.id), name)).toMatchObject({
      state: "WAITING",
      reason: expect.stringContaining("rabbit is short of disk space"),
    });
  }
  expect(cluster.starts("rabbit")).toBe(0);

  rabbit.setFreeBytes(plenty);
  for (const { id } of [pinned, array, ...runs]) await cluster.reaches("otter", id, "SUCCESS");
});

it("says so if a command fails while its node is short of space", async () => {
  const { cluster, submit } = await startNotifying(["rabbit"]);
  const { id } = await submit(0, { ...quiet, environment: environmentOf(5_000, [1], false) });
  await cluster.reaches("rabbit", id, "RUNNING");
  cluster.machines.rabbit.setFreeBytes(2 ** 20);
  expect(await cluster.reaches("rabbit", id, "ERROR")).toMatchObject({
    cause: "exit-code",
    reason: expect.stringContaining("short of disk space"),
  });
});

it("gives up the room that it keeps", async () => {
  const capacity = { amounts: { seats: 4 }, gpus: [] };
  const { cluster, submit } = await startNotifying(["rabbit", "otter"], {
    rabbit: { capacity },
    otter: { capacity },
  });
  const small = { ...quiet, resources: { seats: 1 } };
  await submit(0, { ...small, tags: ["rabbit"] }, 20_000);
  await submit(0, { ...small, tags: ["otter"] }, 60_000);
  const large = await submit(0, { ...quiet, resources: capacity.amounts });
  await cluster.pass(5_000);
  cluster.machines.rabbit.setFreeBytes(2 ** 20);
  expect(await cluster.reaches("rabbit", large.id, "SUCCESS")).toMatchObject({ node: "otter" });
});

it("warns once before the disk is short, and once when it is, through any node", async () => {
  const { cluster, at, sent, submit, refusals } = await startNotifying(["rabbit", "otter"], {
    rabbit: { transfers: (files) => ({ ...files, usedBytes: async () => 60e9 }) },
    otter: { channels: { phone: { ...ops, isDefault: true } } },
  });
  const { rabbit } = cluster.machines;
  const { id } = await submit(0, { ...quiet, name: "train", tags: ["rabbit"] });
  await cluster.reaches("rabbit", id, "SUCCESS");

  rabbit.setFreeBytes(70e9);
  await cluster.pass(60_000);
  expect(sent).toEqual([]);

  refusals.push(new Error("the receiver is down"));
  rabbit.setFreeBytes(50e9);
  await cluster.pass(12 * 60_000);
  const warning = { recentBytes: 60e9, largest: [{ id, name: "train", bytes: 60e9 }] };
  const nodes = await at((control) => control.nodes(), "otter");
  expect(nodes.find(({ name }) => name === "rabbit").diskWarning).toEqual(warning);
  const reason = expect.stringContaining(`blanket rm ${id.slice(0, 8)}`);
  expect(sent).toMatchObject([{ event: "disk", node: "rabbit", sender: "otter", reason }]);

  for (const freeBytes of [2 ** 20, 5e9, 2 ** 20]) {
    rabbit.setFreeBytes(freeBytes);
    await cluster.pass(60_000);
  }
  expect(sent.map(({ title }) => title)).toEqual([
    "rabbit is low on disk space",
    "rabbit is short of disk space, and starts no task",
  ]);

  rabbit.setFreeBytes(plenty);
  await cluster.pass(10_000);
  for (const node of await at((control) => control.nodes(), "otter")) {
    expect([node.isShortOfSpace, node.diskWarning]).toEqual([undefined, undefined]);
    expect(node.slots.total).toBe(8);
  }
});

it.for([
  { totalBytes: 4e8, bytes: 3e4, command: undefined },
  { totalBytes: 4e8, bytes: 3e7, command: "blanket rm 0e4f61d2" },
  { totalBytes: 4e13, bytes: 2e9, command: "blanket rm 0e4f61d2" },
])("a full disk of $totalBytes bytes with a result of $bytes", ({ totalBytes, bytes, command }) => {
  const diskWarning = { recentBytes: 0, largest: [{ id: "0e4f61d2", bytes }] };
  const disk = { freeBytes: 0, totalBytes };
  expect(diskProblem({ name: "otter", disk, diskWarning })).toMatchObject({ command });
});
