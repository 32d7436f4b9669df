/**
 * Goal: `why` tells what is so of a task that hangs on a node that is away, or takes no work.
 * Method: three whole engines in virtual time, of which badger alone has the tag gpu.
 */
import { beforeEach, expect, it } from "vitest";

import { startVirtualCluster, type VirtualCluster } from "../../../support/virtual-cluster.ts";

let cluster: VirtualCluster<"rabbit" | "otter" | "badger">;

beforeEach(async () => {
  cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: { tags: ["gpu"] } });
});

/** The reason for the task as a whole, then those that stand behind each node. */
async function explainTask(id: string) {
  const { summary, nodes } = await cluster.ask("rabbit", (control) => control.why(id));
  return { summary, ...Object.fromEntries(nodes.map(({ node, reason }) => [node, reason])) };
}

async function loseBadgerWith(type: string): Promise<string> {
  const { id } = await cluster.submit("rabbit", 600_000, { type, tags: ["gpu"] });
  await cluster.reaches("rabbit", id, "RUNNING");
  cluster.machines.badger.killDaemon();
  await cluster.reaches("rabbit", id, "HELD");
  return id;
}

it("names the node that has a task and is away, and that the others leave it alone", async () => {
  const id = await loseBadgerWith("plain");
  await cluster.pass(240_000);
  expect(await explainTask(id)).toEqual({
    summary: expect.stringMatching(
      /^badger has been unreachable for 4m\S*; a second start is not safe$/,
    ),
    rabbit: "cannot run it while badger has the claim",
    otter: "cannot run it while badger has the claim",
    badger: "has claimed it and may still be running it",
  });
});

it("says when a task runs again that may", async () => {
  const id = await loseBadgerWith("again");
  expect(await explainTask(id)).toEqual({
    summary: expect.stringMatching(
      /^badger has been unreachable for \S+; unless it comes back, the task runs again after 30s$/,
    ),
    rabbit: "lacks gpu",
    otter: "lacks gpu",
    badger: "has claimed it and may still be running it",
  });
  await cluster.reaches("rabbit", id, "WAITING");
  expect(await explainTask(id)).toMatchObject({
    summary: "no live node has tag gpu",
    badger: "can run it once it is reachable again",
  });
});

it("says who has to be back before a task may run again", async () => {
  const id = await loseBadgerWith("again");
  cluster.machines.otter.killDaemon();
  await cluster.sees("rabbit", "otter", "dead");
  const { summary } = await explainTask(id);
  expect(summary).toMatch(/^2 of its 3 voters are unreachable \((badger, otter|otter, badger)\)$/);
});

it("names the node that alone could run a task and is cordoned", async () => {
  await cluster.ask("otter", (control) => control.cordon("badger", true));
  const { id } = await cluster.submit("rabbit", 0, { tags: ["gpu"] });
  expect(await explainTask(id)).toMatchObject({
    summary: "only badger can run it, and it is cordoned",
    badger: "is cordoned",
  });
});
