import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

import { type BenchNode, noopType, withNode } from "../bench-node.ts";
import { run } from "../command.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";
import { settleMs } from "../footprint.ts";
import { memoryMb } from "../process-facts.ts";
import { runToSuccess, withClient } from "./requests.ts";

const million = 1_000_000;
const budget = { atMost: 50 };

/** A single node is the worst case, because it has the files of every pack. */
export const packedSize: Figure = {
  id: "packed-size",
  title: "What a finished packed array adds to a new node with 2 slots",
  isOptIn: true,
  async measure(context) {
    const rows: Row[] = [];
    for (const items of context.sizes ?? [context.quick ? 20_000 : million])
      rows.push(...(await withNode(2, (node) => measure(context, node, items))));
    return rows;
  },
};

async function measure({ quick, say }: BenchContext, node: BenchNode, items: number) {
  // The keeper starts with the first task, which is no cost of the array.
  await runToSuccess(node.url, { type: noopType });
  const before = await settledSizes(node, quick);
  const count = `${items.toLocaleString("en")} items`;
  say(count);
  const packs = await withClient(node.url, async (client) => {
    const array = { range: `1-${items}`, pack: "auto" } as const;
    const { task } = await client.submit({ type: noopType, array });
    const { group } = await client.wait(task.id);
    if (group?.succeeded !== items) throw new Error(`Only ${group?.succeeded} items succeeded.`);
    return client.countTasks({ parent: task.id });
  });
  const after = await settledSizes(node, quick);
  const added = (key: keyof typeof after, what: string): Row => ({
    what: `${count}: ${what}`,
    value: after[key] - before[key],
    unit: "MB",
  });
  const limit = items === million && { budget };
  return [
    added("store", "store"),
    added("results", "task directories"),
    { ...added("disk", "whole data directory"), ...limit, note: `${packs} packs` },
    { ...added("rss", "RSS of daemon and keeper"), ...limit },
  ];
}

/** In MB. `du` counts allocated blocks. */
async function settledSizes(node: BenchNode, quick: boolean) {
  await delay(quick ? 2_000 : settleMs);
  const used = async (path: string) =>
    Number.parseInt(await run("du", ["-sk", join(node.directory, "data", path)]), 10) / 1_024;
  const pids = [node.pid, await node.keeperPid()].filter((pid) => !Number.isNaN(pid));
  return {
    store: await used("store"),
    results: await used("results"),
    disk: await used("."),
    rss: pids.reduce((sum, pid) => sum + memoryMb(pid).rss, 0),
  };
}
