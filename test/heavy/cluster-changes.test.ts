/**
 * Goal: shrinking, growing and replacing a cluster strands no task and runs none twice or early.
 * Method: real nodes and commands, with no pause between the commands.
 */
import { expect, it } from "vitest";

import { startChangingCluster, untilStopped } from "../support/changing-cluster.ts";
import { eventually } from "../support/eventually.ts";
import { bashTask } from "../support/tasks.ts";

it("drains three nodes to two, and evacuates them to one", { tags: "smoke" }, async () => {
  const cluster = await startChangingCluster(12);
  await cluster.leaveLog("b");
  await cluster.drainAway("a");
  await cluster.evacuateAway("b");
  await cluster.expectBacklogIntact();
  await cluster.expectLogsReadable();
});

it.each(["drainAway", "evacuateAway"] as const)(
  "goes from 3 to 2 to 1 to 3 nodes and replaces all three, with %s",
  async (how) => {
    const cluster = await startChangingCluster(200);
    for (const name of ["a", "b", "c"]) await cluster.leaveLog(name);
    await cluster[how]("a");
    await cluster[how]("b");
    await cluster.join("d");
    await cluster.join("e");
    for (const [old, fresh] of Object.entries({ c: "f", d: "g", e: "h" })) {
      await cluster.join(fresh);
      await cluster[how](old);
    }
    await cluster.expectBacklogIntact();
    if (how === "evacuateAway") await cluster.expectLogsReadable();
  },
);

it.each(["a", "c"])("finishes an evacuation of a and b in which %s was killed", async (victim) => {
  const cluster = await startChangingCluster(400);
  for (const name of ["a", "b"]) await cluster.leaveLog(name);
  // The evacuation cannot finish before the kill, because it waits for this task.
  const gate = await cluster.node("b").submit(bashTask("exec sleep 600", { tags: ["node:b"] }));
  await cluster.node("b").reaches(gate.id, "RUNNING");
  const votesOnB = async (): Promise<number> => {
    const response = await cluster.node("b").request("GET", "/cluster/removal?nodes=b");
    return ((await response.json()) as { votes: number }).votes;
  };
  const before = await votesOnB();
  const drain = cluster.cli().start(["drain", "a", "b", "--evacuate"]);
  await eventually("votes are moving", async () => (await votesOnB()) < before);
  await cluster.node(victim).kill("SIGKILL");
  expect(await drain.ended).toMatchObject({ code: expect.toBeOneOf([1, 3]), out: "" });
  await untilStopped(cluster.node("b"), victim);

  await cluster.restart(victim);
  await cluster.cli().output("cancel", gate.id);
  await cluster.evacuateAway("a", "b");
  await cluster.expectBacklogIntact();
  await cluster.expectLogsReadable();
});
