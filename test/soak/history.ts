import { randomUUID } from "node:crypto";

import type { TaskId } from "../../src/core/ids.ts";
import type { ExportedTask } from "../../src/core/task/exported-task.ts";
import type { TestNode } from "../support/node.ts";

/** Tombstones are kept by boot number, so this is one that no node reaches. */
const boot = 1_000_000;
/** Concurrent imports for each node. */
const atOnce = 2;

/**
 * Imports `count` ended single tasks, which expire evenly over the next hour. New tasks replace
 * them at the same rate, so the number of single tasks is constant from the start.
 */
export async function fillHistory(nodes: readonly TestNode[], count: number): Promise<void> {
  const [node] = nodes as [TestNode];
  const { id } = await node.submit({ type: "soak" });
  await node.reaches(id, "SUCCESS");
  const text = await (await node.request("GET", "/task/export?types=soak")).text();
  const task = JSON.parse(text) as ExportedTask;
  let next = 0;
  const fill = async (to: TestNode): Promise<void> => {
    for (let number = next++; number < count; number = next++) {
      const answer = await to.request("POST", "/task/import", olderTask(task, number, count));
      if (answer.status !== 201) throw new Error(await answer.text());
    }
  };
  await Promise.all(Array.from({ length: atOnce }, () => nodes.map(fill)).flat());
}

/** A copy that was created two hours ago, and expires after `number / count` of an hour. */
function olderTask({ record, nodes }: ExportedTask, number: number, count: number) {
  const { decided, createdAt } = record;
  const id = randomUUID().replace(/^(.{14})./, "$18") as TaskId;
  const retention = { successMs: Math.round((number / count) * 3_600_000) };
  return {
    nodes,
    record: {
      ...record,
      id,
      boot,
      seq: number + 1,
      createdAt: createdAt - 2 * 3_600_000,
      decided: { ...decided, spec: { ...decided.spec, retention } },
    },
  };
}
