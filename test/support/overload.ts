import { setTimeout as delay } from "node:timers/promises";

import { eventually } from "./eventually.ts";
import { untilWhole } from "./hosts/views.ts";
import type { TestNode } from "./node.ts";

interface Load {
  readonly type: string;
  readonly perSecond: number;
  readonly seconds: number;
}

/**
 * Submits to the nodes in turn at a fixed rate, however slowly they respond. The cluster has
 * recovered once every request has its response, every task has ended, and all nodes see each
 * other alive. @throws if that takes longer than `withinMs` after the last submission
 */
export async function overload(nodes: readonly TestNode[], load: Load, withinMs: number) {
  const { type, perSecond, seconds } = load;
  const label = `load-${Date.now()}`;
  const statuses: number[] = [];
  const offered = perSecond * seconds;
  async function submit(index: number): Promise<number> {
    await delay((index * 1_000) / perSecond);
    const node = nodes[index % nodes.length] as TestNode;
    const response = await node.request("POST", "/task/", { type, labels: { load: label } });
    await response.arrayBuffer();
    return response.status;
  }
  for (let index = 0; index < offered; index += 1) {
    void submit(index)
      .catch(() => 0)
      .then((status) => statuses.push(status));
  }
  await delay(seconds * 1_000);

  const since = performance.now();
  const leftMs = () => since + withinMs - performance.now();
  const count = (status: number) => statuses.filter((each) => each === status).length;
  await eventually("all have a response", async () => statuses.length === offered, leftMs());
  async function haveSucceeded(): Promise<boolean> {
    // Rarely, because the node has no CPU time to spare.
    await delay(2_000);
    const path = `/task/?count=true&states=SUCCESS&label=load=${label}`;
    return Number(await (await nodes[0]?.request("GET", path))?.json()) >= count(201);
  }
  await eventually("the accepted tasks have succeeded", haveSucceeded, leftMs());
  await untilWhole(nodes, leftMs());
  const [accepted, refused] = [count(201), count(429)];
  const recoveryMs = performance.now() - since;
  return { accepted, refused, failed: offered - accepted - refused, recoveryMs };
}
