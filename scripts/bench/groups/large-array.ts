import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import type { Client } from "../../../src/client/client.ts";
import { type BenchNode, noopType, withNode } from "../bench-node.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";
import { cpuMs, memoryMb } from "../process-facts.ts";
import { runToSuccess, withClient } from "./requests.ts";

const items = 1_000_000;

export const largeArray: Figure = {
  id: "array",
  title: "An array of 1,000,000: a new node with 2 slots",
  measure: async (context) => [
    ...(await onNewNode(context, "range")),
    ...(await onNewNode(context, "file of lines")),
  ],
};

type Source = "range" | "file of lines";

function onNewNode(context: BenchContext, source: Source): Promise<readonly Row[]> {
  context.say(source);
  return withNode(2, (node) =>
    withClient(node.url, (client) => measure(context, node, client, source)),
  );
}

async function measure(
  { quick }: BenchContext,
  node: BenchNode,
  client: Client,
  source: Source,
): Promise<readonly Row[]> {
  const files = source === "range" ? [] : [writeItems(node.directory)];
  const array = source === "range" ? { range: `1-${items}` } : { each: "items.txt" };
  // The keeper starts with the first task, which is no cost of the array.
  await runToSuccess(node.url, { type: noopType });
  const before = { rss: memoryMb(node.pid).rss, cpu: cpuMs(node.pid), at: performance.now() };
  const { task } = await client.submit({ type: noopType, array }, files);
  const acceptedMs = performance.now() - before.at;
  const note = `${cpuMs(node.pid) - before.cpu} ms of daemon CPU`;
  if (task.group?.total !== items) throw new Error(`The array has ${task.group?.total} items.`);
  async function addedAfter(members: number): Promise<number> {
    await untilMembersSucceeded(client, task.id, members);
    return memoryMb(node.pid).rss - before.rss;
  }
  const later = quick ? 500 : 5_000;
  const rows: Row[] = [
    {
      what: `${source}: accepted in`,
      value: acceptedMs,
      unit: "ms",
      budget: { atMost: 1_000 },
      note,
    },
    {
      what: `${source}: added RSS, once members run`,
      value: await addedAfter(1),
      unit: "MB",
      budget: { atMost: 100 },
    },
    {
      what: `${source}: added RSS, after ${later.toLocaleString("en")} members`,
      value: await addedAfter(later),
      unit: "MB",
    },
  ];
  await client.cancelTask(task.id);
  return rows;
}

/** 25 MB of file names. */
function writeItems(directory: string) {
  const path = join(directory, "items.txt");
  const numbers = Array.from({ length: items }, (_, index) => String(index).padStart(7, "0"));
  writeFileSync(path, numbers.map((number) => `photos/image-${number}.jpg\n`).join(""));
  return { path, destination: "items.txt" };
}

async function untilMembersSucceeded(client: Client, id: string, count: number): Promise<void> {
  const deadline = performance.now() + 600_000;
  while (((await client.task(id)).group?.succeeded ?? 0) < count) {
    if (performance.now() > deadline) throw new Error(`Timed out waiting for ${count} members.`);
    await delay(100);
  }
}
