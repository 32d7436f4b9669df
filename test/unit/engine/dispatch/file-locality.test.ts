/**
 * Goal: a task prefers the node that already has its large files.
 * Method: a cluster in virtual time, because a real node loses its head start in a short stall.
 */
import { expect, it } from "vitest";

import { createTransfers, largeBytes } from "../../../sim/host/sim-transfers.ts";
import { createChance } from "../../../support/chance.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it.each(["otter", "badger"] as const)("later tasks prefer %s, which has the file", async (name) => {
  const transfers = createTransfers(createChance(7), { received() {}, forwarded() {} });
  const cluster = await startVirtualCluster({
    rabbit: { transfers },
    otter: { tags: ["far", "otter"], slots: 2, transfers },
    badger: { tags: ["far", "badger"], slots: 2, transfers },
  });
  const content = ReadableStream.from([Buffer.alloc(largeBytes + 1)]);
  const blob = await cluster.ask("rabbit", (control) => control.upload(content));
  const files = [{ ...blob, path: "big" }];
  const nodes = [];
  for (const tag of [name, "far", "far", "far", "far", "far", "far"]) {
    const { id } = await cluster.submit("rabbit", 10, { tags: [tag], files });
    nodes.push((await cluster.reaches("rabbit", id, "SUCCESS")).node);
  }
  expect(new Set(nodes)).toEqual(new Set([name]));
  const other = name === "otter" ? "badger" : "otter";
  expect(await cluster.ask(other, async (control) => control.receivedBytes(blob.sha256))).toBe(0);
});

it("a transfer that broke off after its last byte is completed", async () => {
  const transfers = createTransfers(createChance(7), { received() {}, forwarded() {} });
  const cluster = await startVirtualCluster({
    rabbit: { transfers },
    otter: { tags: ["far"], transfers },
  });
  const bytes = Buffer.alloc(largeBytes + 1);
  const blob = await cluster.ask("rabbit", (control) =>
    control.upload(ReadableStream.from([bytes])),
  );
  cluster.machines.otter.disk().incoming.set(blob.sha256, bytes);
  const files = [{ ...blob, path: "big" }];
  const { id } = await cluster.submit("rabbit", 10, { tags: ["far"], files });
  expect(await cluster.reaches("rabbit", id, "SUCCESS", "ERROR")).toMatchObject({
    state: "SUCCESS",
  });
});
