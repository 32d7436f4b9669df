/**
 * Goal: an attempt whose task's record is older than its start, as where others have filled in what
 * was damaged, is neither started again nor lost, however long its voters are away.
 * Method: whole engines in virtual time. The only node that can run the task is cut off, and finds
 * the older record when its store comes back.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it("one that ends while nobody can be asked is told as it ended", async () => {
  const { machines, weather, ...cluster } = await startVirtualCluster({
    rabbit: { types: ["plain"] },
    otter: { types: ["plain"] },
    badger: { types: ["plain", "stubborn"] },
  });
  const { badger } = machines;
  const others = ["rabbit", "otter"];
  await cluster.ask("badger", (control) => control.cordon("badger", true));
  const { id } = await cluster.submit("rabbit", 2_000, { type: "stubborn" });
  await cluster.reaches("badger", id, "WAITING");
  const older = badger.disk().get("task", id);
  if (older === undefined) throw new Error("it is not on its disk");
  await cluster.ask("badger", (control) => control.cordon("badger", false));
  await cluster.reaches("badger", id, "RUNNING");

  for (const other of others) {
    weather.cut("badger", other);
    weather.cut(other, "badger");
  }
  badger.disk().fault = { isWritten: false, isUnreadable: false };
  await expect(cluster.submit("badger", 10)).rejects.toMatchObject({ code: "STORE_UNAVAILABLE" });
  badger.disk().apply([{ kind: "put", table: "task", key: id, value: older }]);
  badger.disk().fault = undefined;
  await cluster.pass(20_000);
  expect(badger.keeper().running()).toBe(0);

  for (const other of others) {
    weather.mend("badger", other);
    weather.mend(other, "badger");
  }
  expect(await cluster.reaches("rabbit", id, "SUCCESS")).toMatchObject({ attempt: 1 });
});
