/**
 * Goal: where a task's files are said to be, they are.
 * Method: three whole engines in virtual time, each with its own directory for results.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it("is the directory on the node that runs the task, whichever is asked", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: { tags: ["gpu"] } });
  const { id } = await cluster.submit("rabbit", 0, { tags: ["gpu"] });
  for (const name of ["rabbit", "badger"] as const) {
    const { resultDir } = await cluster.reaches(name, id, "SUCCESS");
    expect(resultDir).toBe(`/badger/results/${id}`);
  }
  const waiting = await cluster.submit("rabbit", 0, { tags: ["tape"] });
  expect(waiting.resultDir).toBe("");
});
