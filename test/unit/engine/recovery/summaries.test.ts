/**
 * Goal: a node that starts from summaries shows the same tasks and statistics, and still finds a
 * damaged record and replaces it with a peer's copy.
 * Method: two whole engines in virtual time, with blocks of four tasks.
 */
import { expect, it, onTestFinished } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import { limits } from "../../../../src/core/limits.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

function useBlocksOf(summaryBlockTasks: number): void {
  const usual = { ...limits };
  Object.assign(limits, { summaryBlockTasks });
  onTestFinished(() => void Object.assign(limits, usual));
}

it("a start from summaries loses nothing, and a damaged record is repaired later", async () => {
  useBlocksOf(4);
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {} });
  const { rabbit } = cluster.machines;
  for (let number = 0; number < 10; number += 1) {
    const { id } = await cluster.submit("rabbit", 5, { name: `task-${number}` });
    await cluster.reaches("rabbit", id, "SUCCESS");
  }
  await cluster.pass(1_000);
  const observe = () =>
    cluster.ask("rabbit", async (control) => ({
      count: await control.count({ states: ["SUCCESS"] }),
      named: (await control.find("task-1")).id,
      stats: control.stats({}).total,
    }));
  const before = await observe();
  const id = rabbit.disk().rows("summary")[0]?.[1].ids[0] as TaskId;
  expect(rabbit.disk().get("changed", id)).toBeUndefined();

  rabbit.killDaemon();
  await cluster.start("rabbit");
  expect(await observe()).toEqual(before);

  rabbit.killDaemon();
  rabbit.disk().damage("task", id);
  await cluster.start("rabbit");
  await cluster.until("it is repaired", async () => !rabbit.disk().isDamaged("task", id));
  await cluster.reaches("rabbit", id, "SUCCESS");
});
