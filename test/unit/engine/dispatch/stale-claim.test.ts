/** A claim that is in flight while the store is reloaded, with three engines in virtual time. */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it("does not free the slot of a newer claim on the same task", async () => {
  const tags = ["gpu"];
  const cluster = await startVirtualCluster({ rabbit: { tags, slots: 1 }, otter: {}, badger: {} });
  const disk = cluster.machines.rabbit.disk();
  await cluster.ask("rabbit", (control) => control.cordon("rabbit", true));
  await cluster.pass(1_000);
  const { id } = await cluster.submit("otter", 600_000, { tags });
  await cluster.pass(1_000);

  for (const voter of ["otter", "badger"]) cluster.weather.slow(voter, "rabbit", 700);
  await cluster.ask("rabbit", (control) => control.cordon("rabbit", false));
  await cluster.pass(50);
  disk.fault = { isWritten: false, isUnreadable: false };
  await expect(cluster.submit("rabbit", 0)).rejects.toMatchObject({ code: "STORE_UNAVAILABLE" });
  disk.fault = undefined;
  await cluster.reaches("rabbit", id, "RUNNING");

  const workers = await cluster.ask("rabbit", (control) => control.workers());
  expect(workers.filter(({ node }) => node === "rabbit")).toMatchObject([{ task: id }]);
});
