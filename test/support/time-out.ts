import { eventually } from "./eventually.ts";
import type { TestNode } from "./node.ts";

/** Gives a running task a timeout that is about to pass. The node refuses one that has passed. */
export async function timeOutSoon(node: TestNode, id: string): Promise<void> {
  let marginMs = 150;
  await eventually(`${id} takes a timeout`, async () => {
    const { startedAt } = await node.task(id);
    marginMs *= 2;
    const timeout = `${Date.now() - Date.parse(startedAt ?? "") + marginMs}ms`;
    return (await node.request("PATCH", `/task/${id}`, { timeout })).ok;
  });
}
