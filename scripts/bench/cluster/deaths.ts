import { untilWhole } from "../../../test/support/hosts/views.ts";
import type { TestNode } from "../../../test/support/node.ts";
import type { Row } from "../figure.ts";
import { median } from "../statistics.ts";
import { watchNodes } from "./watch.ts";

/** How long a cluster may take to be whole again after one of it was gone. */
const wholeWithinMs = 180_000;

/**
 * Lets one node after the other fall silent by `strike`: seconds until all others have told that it
 * is dead. `heal` gives the node that is there afterwards, which takes its place in `nodes`.
 */
export async function timeDeaths(
  nodes: TestNode[],
  rounds: number,
  strike: (victim: TestNode, index: number) => unknown,
  heal: (victim: TestNode, index: number) => Promise<TestNode>,
): Promise<readonly number[]> {
  const seconds: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    // The first one is spared: those that start again were told to join it.
    const index = 1 + (round % (nodes.length - 1));
    const victim = nodes[index] as TestNode;
    const name = await nameOf(victim);
    const watch = await watchNodes(nodes.filter((node) => node !== victim));
    const since = performance.now();
    await strike(victim, index);
    const told = await watch.toldByAll(
      (event) => event.event === "node:dead" && event.node === name,
    );
    watch.end();
    seconds.push((told - since) / 1_000);
    nodes[index] = await heal(victim, index);
    await untilWhole(nodes, wholeWithinMs);
  }
  return seconds;
}

async function nameOf(node: TestNode): Promise<string> {
  const { node: name } = (await (await node.request("GET", "/ops/status/")).json()) as {
    readonly node: string;
  };
  return name;
}

/** The median and the maximum, in seconds. */
export function deathRows(
  what: string,
  seconds: readonly number[],
  budget: { readonly median?: number; readonly max?: number } = {},
): readonly Row[] {
  const row = (name: string, value: number, atMost: number | undefined): Row => ({
    what: `${what}, ${name}`,
    value,
    unit: "s",
    ...(atMost !== undefined && { budget: { atMost } }),
  });
  return [row("p50", median(seconds), budget.median), row("max", Math.max(...seconds), budget.max)];
}
