/**
 * Goal: a node keeps nothing in memory of tasks that have left, and nothing of the frames that told
 * it of the others.
 * Method: whole engines in virtual time. V8 is asked what is alive after a full collection.
 *
 * @module-tag smoke
 */
import { queryObjects } from "node:v8";

import { expect, it } from "vitest";

import type { PeerMessage } from "../../../../src/core/peer/message.ts";
import { weekly } from "../../../support/retention.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const taskCount = 20;
const frameBytes = 4_000_000;
const daysMs = 8 * 24 * 3_600_000;
/** Nodes look for what is over once a minute. */
const roundMs = 61_000;

it("no map keeps an entry for each task that voters were asked about", async () => {
  const cluster = await startVirtualCluster({ rabbit: weekly, otter: weekly, badger: weekly });
  const before = entriesByTask();
  for (let count = 0; count < taskCount; count += 1) {
    const { id } = await cluster.submit("rabbit", 0, { tags: ["nowhere"] });
    await cluster.ask("rabbit", (control) => control.cancel(id));
  }
  expect(entriesByTask() - before).toBeGreaterThanOrEqual(taskCount);
  for (const { clock } of Object.values(cluster.machines)) clock.set(daysMs);
  await cluster.pass(2 * roundMs);
  expect(entriesByTask() - before).toBeLessThan(taskCount / 2);
  expect(await cluster.ask("rabbit", (control) => control.count({}))).toBe(0);
});

it("the id of a task that was heard of does not keep its frame", async () => {
  const cluster = await startVirtualCluster({ rabbit: { voice: withSlicedIds }, otter: {} });
  const before = heapBytes();
  for (let count = 0; count < taskCount; count += 1) {
    const { id } = await cluster.submit("rabbit", 0, { tags: ["nowhere"] });
    await cluster.reaches("otter", id, "WAITING");
  }
  await cluster.pass(10_000);
  expect((heapBytes() - before) / frameBytes).toBeLessThan(taskCount / 4);
  expect(await cluster.ask("otter", (control) => control.count({}))).toBe(taskCount);
});

/** In all maps of the process: those under an id, or under an object, as a task is one. */
function entriesByTask(): number {
  const maps = queryObjects(Map, { format: "summary" }).join();
  return maps.match(/('[\da-f-]{36}'|\[Object\]) =>/g)?.length ?? 0;
}

/** As from the decoder, ids are slices of a longer text; here of one that can't be overlooked. */
function withSlicedIds(message: PeerMessage): PeerMessage {
  const revive = (_: string, value: { id: string; chain?: unknown } | null) =>
    value?.chain === undefined
      ? value
      : { ...value, id: value.id.padEnd(frameBytes).slice(0, value.id.length) };
  return JSON.parse(JSON.stringify(message), revive) as PeerMessage;
}

function heapBytes(): number {
  // A query collects all garbage first.
  queryObjects(Map);
  return process.memoryUsage().heapUsed;
}
