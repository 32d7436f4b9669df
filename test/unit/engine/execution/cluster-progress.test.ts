/**
 * Goal: all nodes say the same of how far a task is, also once it has ended.
 * Method: two whole engines in virtual time, of which one alone can run the task.
 */
import { expect, it } from "vitest";

import { environmentOf } from "../../../sim/host/program.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const names = ["rabbit", "otter"] as const;

it("what an ended task told last is forgotten everywhere", async () => {
  const cluster = await startVirtualCluster({ rabbit: { tags: ["gpu"] }, otter: {} });
  const environment = environmentOf(20_000, [1], false);
  const { id } = await cluster.submit("otter", 0, { environment, tags: ["gpu"] });
  await cluster.reaches("rabbit", id, "RUNNING");
  await cluster.ask("rabbit", (control) => control.progress(id, 62, "linking"));
  for (const name of names) {
    await cluster.until(`${name} has heard of it`, async () => {
      const { progress, progressNote } = await cluster.reaches(name, id, "RUNNING");
      return progress === 62 && progressNote === "linking";
    });
  }
  for (const name of names) {
    const ended = await cluster.reaches(name, id, "ERROR");
    expect(ended).toMatchObject({ progress: 0, progressNote: null });
  }
});
