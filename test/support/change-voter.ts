import { setTimeout as delay } from "node:timers/promises";

import type { TestNode } from "./node.ts";

/** A move takes about 0.3 s, or 5 s more if the first proposer misses its turn. */
const stuckAfterMs = 30_000;
const pollMs = 50;

/**
 * Evacuates one of a schedule's voters until another node has its vote. It needs four nodes, and
 * spares the one that it asks, `name`. Returns false if the vote does not move.
 */
export async function changeVoter(node: TestNode, name: string, schedule: string) {
  async function call(method: string, path: string): Promise<unknown> {
    const response = await node.request(method, path);
    if (!response.ok) throw new Error(`${method} ${path} failed: ${await response.text()}`);
    return response.json();
  }

  async function voters(): Promise<readonly string[]> {
    return ((await call("GET", `/schedule/${schedule}`)) as { voters: string[] }).voters;
  }

  const deadline = performance.now() + stuckAfterMs;
  async function until(holds: (names: readonly string[]) => boolean): Promise<boolean> {
    while (!holds(await voters())) {
      if (performance.now() > deadline) return false;
      await delay(pollMs);
    }
    return true;
  }

  if (!(await until((names) => names.length === 3))) return false;
  const leaver = (await voters()).findLast((voter) => voter !== name) ?? "";
  await call("POST", `/cluster/evacuation?nodes=${leaver}`);
  const isMoved = await until((names) => !names.includes(leaver));
  await call("PUT", `/node/${leaver}/uncordon`);
  return isMoved;
}
