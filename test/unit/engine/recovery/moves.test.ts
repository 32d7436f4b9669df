/**
 * Goal: tasks whose node was lost don't wait for those that only get better voters.
 * Method: whole engines in virtual time. All but one have disks that hang when asked for uploads,
 * and a hundred tasks with files are to move there.
 */
import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

it("a lost task runs again while others wait to move with their files", async () => {
  const fast = { tags: ["fast"] };
  const cluster = await startVirtualCluster({ rabbit: {}, hare: fast, otter: fast, badger: {} });
  const { rabbit, hare } = cluster.machines;
  for (const name of ["hare", "otter", "badger"] as const) {
    cluster.machines[name].killDaemon();
    Object.assign(cluster.machines[name].files(), { hasBlob: () => new Promise(() => undefined) });
    await cluster.sees("rabbit", name, "dead");
  }
  await cluster.start("hare");
  await cluster.sees("rabbit", "hare", "alive");
  const content = ReadableStream.from([new Uint8Array(1)]);
  const blob = await cluster.ask("rabbit", (control) => control.upload(content));
  const notBefore = rabbit.clock.now() + 3_600_000;
  for (let count = 0; count < 110; count += 1) {
    await cluster.submit("rabbit", 0, { files: [{ path: "data", ...blob }], notBefore });
  }
  const { id, voters } = await cluster.submit("rabbit", 600_000, { type: "again", ...fast });
  expect(voters).toEqual(["rabbit"]);
  await cluster.reaches("rabbit", id, "RUNNING");

  await cluster.start("otter", "badger");
  await cluster.pass(10_000);
  hare.killDaemon();
  await cluster.pass(45_000);
  expect(await cluster.ask("rabbit", (control) => control.find(id))).toMatchObject({
    state: "RUNNING",
    node: "otter",
  });
});
