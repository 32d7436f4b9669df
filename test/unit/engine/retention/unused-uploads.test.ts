/**
 * Goal: a node that is short of space drops the uploads of removed tasks, and none that is in use.
 * Method: whole engines in virtual time, with files in memory.
 */
import { Readable } from "node:stream";

import { expect, it } from "vitest";

import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const names = ["rabbit", "otter", "badger"] as const;

async function start() {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {} });
  const { ask, machines } = cluster;
  const upload = (text: string) =>
    ask("rabbit", (control) => control.upload(Readable.from([Buffer.from(text)]), undefined));
  type Blob = Awaited<ReturnType<typeof upload>>;
  async function run(blob: Blob): Promise<string> {
    const { id } = await cluster.submit("rabbit", 100, { files: [{ path: "data", ...blob }] });
    return (await cluster.reaches("rabbit", id, "SUCCESS")).id;
  }
  return {
    ...cluster,
    upload,
    run,
    async remove(id: string) {
      await ask("rabbit", (control) => control.remove(id, false));
      await cluster.pass(5_000);
    },
    fillDisks() {
      for (const name of names) machines[name].setFreeBytes(2 ** 20);
    },
    holders: ({ sha256 }: Blob) =>
      names.filter((name) => machines[name].files().blobs().includes(sha256)),
    unused: () => ask("rabbit", async (control) => control.status().unusedUploads),
  };
}

it("reports a removed task's uploads, and drops them once the disk is short", async () => {
  const cluster = await start();
  const [blob, live] = [await cluster.upload("12345"), await cluster.upload("live")];
  await cluster.run(live);
  await cluster.remove(await cluster.run(blob));
  expect(await cluster.unused()).toEqual({ bytes: 5, keptForSeconds: expect.closeTo(3_600, -2) });
  expect(cluster.holders(blob)).toEqual(names);

  const unsubmitted = await cluster.upload("the first part of many");
  cluster.fillDisks();
  await cluster.pass(61_000);
  expect(cluster.holders(blob)).not.toContain("rabbit");
  expect(cluster.holders(blob).length).toBeLessThan(2);
  expect([cluster.holders(live), cluster.holders(unsubmitted)]).toEqual([names, ["rabbit"]]);
  expect(await cluster.unused()).toMatchObject({ bytes: unsubmitted.sizeBytes });
});

it("keeps what a client was told is present, also if another task comes and goes", async () => {
  const cluster = await start();
  // The other nodes run the tasks.
  cluster.machines.rabbit.setFreeBytes(2 ** 20);
  const blob = await cluster.upload("shared");
  const find = () => cluster.ask("rabbit", (control) => control.findUploads([blob.sha256]));
  const first = await cluster.run(blob);
  await find();
  await cluster.remove(first);
  expect(cluster.holders(blob)).toContain("rabbit");

  await find();
  await cluster.remove(await cluster.run(blob));
  expect(cluster.holders(blob)).toContain("rabbit");

  await cluster.remove(await cluster.run(blob));
  expect(cluster.holders(blob)).not.toContain("rabbit");
});

it("keeps what it holds for a peer whose record has not arrived", async () => {
  const cluster = await start();
  const blob = await cluster.upload("held");
  await cluster.remove(await cluster.run(blob));
  await cluster.machines.otter.files().keepBlob(blob.sha256);
  cluster.fillDisks();
  await cluster.pass(61_000);
  expect(cluster.holders(blob)).toContain("otter");
});

it("keeps the uploads of a damaged record for an hour, in which a peer may repair it", async () => {
  const cluster = await start();
  const { rabbit, otter, badger } = cluster.machines;
  const blob = await cluster.upload("12345");
  const id = await cluster.run(blob);
  await cluster.pass(5_000);
  for (const machine of [rabbit, otter, badger]) machine.killDaemon();
  rabbit.disk().damage("task", id);
  cluster.fillDisks();
  await cluster.start("rabbit");
  await cluster.pass(30 * 60_000);
  expect(rabbit.files().blobs()).toContain(blob.sha256);
  await cluster.pass(35 * 60_000);
  expect(rabbit.files().blobs()).not.toContain(blob.sha256);
});
