/**
 * Goal: a node that learns of a task's end from the voters does not show it as never started, which
 * would make clients skip its log and outputs. Method: three engines in virtual time. The owner's
 * broadcasts are lost, and another node runs a ballot after the end.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

/** Returns the task as otter shows it right after its ballot. */
async function learnEnd(isLost: (message) => boolean) {
  let isLossy = false;
  const voice = (message) => (isLossy && isLost(message) ? undefined : message);
  const cluster = await startVirtualCluster({
    rabbit: { tags: ["here"], voice },
    otter: {},
    badger: {},
  });
  isLossy = true;
  const { id } = await cluster.submit("otter", 1, { tags: ["here"] });
  const { startedAt } = await cluster.reaches("rabbit", id, "SUCCESS");
  const find = () => cluster.ask("otter", (control) => control.find(id));
  expect(await find()).toMatchObject({ finishedAt: null, startedAt: null });
  await expect(cluster.ask("otter", (control) => control.cancel(id))).rejects.toMatchObject({
    code: "TRANSITION_ILLEGAL",
  });
  return { task: await find(), startedAt };
}

const isBroadcast = ({ kind }) => !["member", "question", "answer"].includes(kind);

it("asks the owner for the start", async () => {
  const { task, startedAt } = await learnEnd(isBroadcast);
  expect(startedAt).not.toBeNull();
  expect(task).toMatchObject({ state: "SUCCESS", startedAt, attempts: [{ node: "rabbit" }] });
});

it("still shows the end if the owner does not respond", async () => {
  const { task } = await learnEnd((message) => isBroadcast(message) || message.answer?.records);
  expect(task).toMatchObject({ state: "SUCCESS", node: "rabbit", startedAt: null });
});
