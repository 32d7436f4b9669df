/**
 * Goal: any node tells the disk space of tasks that ran elsewhere, and names nodes that it lacks.
 * Method: whole engines in virtual time.
 */
import { expect, test } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

test("a node asks the others for sizes", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: { tags: ["otter"] }, badger: {} });
  const { id } = await cluster.submit("rabbit", 1_000, { tags: ["otter"] });
  await cluster.reaches("rabbit", id, "SUCCESS");
  await cluster.machines.otter.files().appendLog(id, "stdout", new Uint8Array(500), 1);
  const sizes = () => cluster.ask("rabbit", (control) => control.sizes({}));
  const { totalBytes, ...rest } = await sizes();
  expect(totalBytes).toBe(500);
  expect(rest).toEqual({ tasks: [{ id, sizeBytes: totalBytes }], missingNodes: [] });
  const hidden = await cluster.ask("rabbit", (api) => api.restrictedTo(["other"]).sizes({}));
  expect(hidden).toMatchObject({ totalBytes: 0, tasks: [] });
  cluster.machines.otter.killDaemon();
  await cluster.sees("rabbit", "otter", "dead");
  expect(await sizes()).toMatchObject({ totalBytes: 0, missingNodes: ["otter"] });
});
