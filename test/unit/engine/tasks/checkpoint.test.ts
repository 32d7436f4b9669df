/**
 * Goal: the last checkpoint of a task outlives its node, and an attempt that is over sets none.
 * Method: whole engines in virtual time; the task runs on rabbit, and is safe to run again.
 */
import { beforeEach, expect, it } from "vitest";

import { startVirtualCluster, type VirtualCluster } from "../../../support/virtual-cluster.ts";

type Name = "rabbit" | "otter" | "badger";

let cluster: VirtualCluster<Name>;
let id: string;

beforeEach(async () => {
  cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {} });
  ({ id } = await cluster.submit("rabbit", 600_000, { type: "again" }));
  await cluster.reaches("otter", id, "RUNNING");
});

const save = (at: Name, text: string, attempt?: number) =>
  cluster.ask(at, (control) => control.checkpoint(id, text, attempt));

it("the last one holds, whichever node was asked, also when its own is lost", async () => {
  await save("rabbit", "frame 9");
  expect(await save("otter", "frame 10")).toMatchObject({ checkpoint: "frame 10" });
  cluster.machines.rabbit.cutPower();
  await cluster.pass(60_000);
  const again = await cluster.reaches("badger", id, "RUNNING");
  expect(again).toMatchObject({ attempt: 2, checkpoint: "frame 10" });
  await expect(save("badger", "late", 1)).rejects.toMatchObject({ code: "TRANSITION_ILLEGAL" });
});

it("a node that is cut off promises none, and its own give way to the next attempt's", async () => {
  for (const other of ["otter", "badger"]) {
    cluster.weather.cut("rabbit", other);
    cluster.weather.cut(other, "rabbit");
  }
  for (const text of ["stale", "staler"]) {
    await expect(save("rabbit", text)).rejects.toMatchObject({ code: "TASK_UNDECIDED" });
  }
  await cluster.pass(80_000);
  await save("otter", "fresh", 2);
  cluster.weather.clear();
  await cluster.pass(30_000);
  expect(await cluster.reaches("rabbit", id, "RUNNING")).toMatchObject({ checkpoint: "fresh" });
});
