import { setTimeout as delay } from "node:timers/promises";

import { noopType, type LiveNode } from "./bench-node.ts";
import { connect, type Connection } from "./keep-alive.ts";

/** The body of every submission here. */
export const noopBody = JSON.stringify({ type: noopType });

/** Submits `count` no-op tasks over kept connections; each must be taken. */
export async function submitMany(
  { url, token }: Pick<LiveNode, "url"> & { readonly token?: string },
  count: number,
  connections: number,
  bodyOf: (index: number) => string = () => noopBody,
): Promise<void> {
  let left = count;
  async function submitAll(connection: Connection): Promise<void> {
    while (left > 0) {
      left -= 1;
      await connection.ask("POST", "/task/", bodyOf(left));
    }
    connection.close();
  }
  await Promise.all(Array.from({ length: connections }, () => submitAll(connect(url, token))));
}

/** Waits until the node counts `count` tasks as SUCCESS. */
export async function untilSucceeded(node: LiveNode, count: number): Promise<void> {
  const deadline = performance.now() + 600_000;
  while ((await node.count("SUCCESS")) < count) {
    if (performance.now() > deadline) throw new Error(`Timed out waiting for ${count} tasks.`);
    await delay(10);
  }
}
