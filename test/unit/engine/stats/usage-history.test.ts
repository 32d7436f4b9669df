/**
 * Goal: every node returns the usage history of each attempt, or says why it is missing.
 * Method: whole engines in virtual time, whose commands use one core and 1 MB.
 */
import { Readable } from "node:stream";

import { expect, test } from "vitest";

import { formatPoint, historyName } from "../../../../src/core/resources/history.ts";
import { environmentOf } from "../../../sim/host/program.ts";
import { startVirtualCluster, type VirtualMember } from "../../../support/virtual-cluster.ts";

async function start() {
  const disk = { isFull: false };
  const transfers: VirtualMember["transfers"] = (files) => ({
    ...files,
    appendUsage(id, _attempt, point) {
      if (disk.isFull) throw new Error("ENOSPC");
      cluster.machines.otter.files().append(id, historyName, formatPoint(point));
    },
  });
  const cluster = await startVirtualCluster({
    rabbit: {},
    otter: { tags: ["otter"], slots: 4, transfers },
    badger: {},
  });
  const run = async (runMs: number, fields = {}) =>
    (await cluster.submit("rabbit", runMs, { tags: ["otter"], ...fields })).id;
  const history = async (id: string) =>
    (await cluster.ask("rabbit", (control) => control.usageHistory(id))).attempts;
  return { ...cluster, disk, run, history };
}

const used = { cpus: expect.closeTo(1, 1), memoryBytes: 1_000_000, gpuLoad: null };

test("each attempt of a few seconds has points, and one of under a second has none", async () => {
  const { run, reaches, history, pass, machines } = await start();
  const id = await run(0, { environment: environmentOf(3_500, [1, 0], false), retries: 1 });
  await pass(500);
  const short = await run(900);
  await reaches("rabbit", id, "SUCCESS");
  expect(await history(short)).toMatchObject([{ points: [], missing: { code: "FILE_UNKNOWN" } }]);
  const attempts = await history(id);
  expect(attempts).toMatchObject(
    [1, 2].map((attempt) => ({ attempt, node: "otter", missing: null })),
  );
  for (const { points } of attempts) expect(points.slice(0, 2)).toMatchObject([used, used]);

  machines.otter.killDaemon();
  const away = { points: [], missing: { code: "NODE_AWAY" } };
  expect(await history(id)).toMatchObject([away, away]);
});

test("a history goes on after a full disk and after a restart", async () => {
  const cluster = await start();
  const { disk, pass } = cluster;
  const id = await cluster.run(150_000);
  const points = async () => (await cluster.history(id))[0]!.points;
  await pass(30_000);
  disk.isFull = true;
  const before = await points();
  expect(before.at(-1)).toMatchObject({ ...used, durationMs: expect.closeTo(5_000, -3) });
  await pass(20_000);
  disk.isFull = false;
  await pass(10_000);
  const { length } = await points();
  expect(length).toBeGreaterThan(before.length);

  cluster.machines.otter.killDaemon();
  await cluster.start("otter");
  await cluster.reaches("rabbit", id, "SUCCESS");
  const after = await points();
  expect(after.slice(0, before.length)).toEqual(before);
  expect(after.slice(length, length + 2)).toMatchObject([{ cpus: null }, used]);
});

test("a task from another cluster keeps the name of its node", async () => {
  const source = await startVirtualCluster({ otter: {} });
  const { id } = await source.submit("otter", 10);
  await source.reaches("otter", id, "SUCCESS");
  const [task] = await source.ask("otter", (control) => Array.fromAsync(control.export({})));
  const { ask } = await startVirtualCluster({ heron: {} });
  await ask("heron", (control) => control.import(task, Readable.from([])));
  const { attempts } = await ask("heron", (control) => control.usageHistory(id));
  expect(attempts).toMatchObject([{ node: "otter" }]);
});
