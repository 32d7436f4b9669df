/**
 * Goal: a record that this version can't make sense of harms nothing else: one of a later kind is
 * passed on, and one that it would fail at is kept out.
 * Method: whole engines in virtual time; rabbit finds such a record on its disk.
 */
import { beforeEach, expect, it } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import type { PeerMessage } from "../../../../src/core/peer/message.ts";
import { noType } from "../../../../src/core/record/kind.ts";
import type { TaskRecord } from "../../../../src/core/record/record.ts";
import { startVirtualCluster, type VirtualCluster } from "../../../support/virtual-cluster.ts";

const id = "00000000-0000-8000-8000-000000000000" as TaskId;
const page = { limit: 100, offset: 0, newestFirst: false };
/** Others hear it as a 64-bit integer, which MessagePack carries and JSON does not. */
const poison = "poison";

let cluster: VirtualCluster<"rabbit" | "otter" | "badger">;
let sound: TaskRecord;

beforeEach(async () => {
  cluster = await startVirtualCluster({ rabbit: { voice: withPoison }, otter: {}, badger: {} });
  const task = await cluster.submit("rabbit", 0, { tags: ["nowhere"] });
  sound = cluster.machines.rabbit.disk().get("task", task.id) as TaskRecord;
});

function withPoison(message: PeerMessage): PeerMessage {
  const revive = (_: string, value: unknown) => (value === poison ? 2n ** 60n : value);
  return JSON.parse(JSON.stringify(message), revive) as PeerMessage;
}

async function plant(fields: object): Promise<void> {
  const { rabbit } = cluster.machines;
  rabbit.killDaemon();
  const value = { ...sound, id, seq: 1_000, ...fields };
  rabbit.disk().apply([{ kind: "put", table: "task", key: id, value }]);
  await cluster.start("rabbit");
  await cluster.pass(30_000);
}

it("a later kind of record passes through, is counted, and is no task", async () => {
  const { rabbit, otter, badger } = cluster.machines;
  const spec = { ...sound.decided.spec, type: noType, tags: [] };
  const schedule = { cron: "0 3 * * *" };
  badger.killDaemon();
  await plant({ decided: { ...sound.decided, spec }, schedule });
  rabbit.killDaemon();
  await cluster.start("badger");
  await cluster.pass(120_000);
  expect(badger.disk().get("task", id)).toEqual(rabbit.disk().get("task", id));
  expect(otter.metrics().counted("records_newer_total")).toBeGreaterThan(0);
  const listed = await cluster.ask("otter", (control) => control.list({}, page));
  expect(listed).toMatchObject([{ id: sound.id }]);
});

it("one that can't be handled is kept out, counted once, and named", async () => {
  const { otter } = cluster.machines;
  await plant({ weight: poison });
  const listed = await cluster.ask("otter", (control) => control.list({}, page));
  expect(listed).toMatchObject([{ id: sound.id }]);
  expect(otter.disk().get("task", id)).toBeUndefined();
  expect(otter.metrics().counted("records_quarantined_total")).toBe(1);
  const { problems } = await cluster.ask("otter", async (control) => control.status());
  expect(problems).toEqual([expect.stringContaining(id)]);
});

it("it is taken in once it has become sound", async () => {
  await plant({ weight: poison });
  await plant({ weight: 1 });
  await cluster.reaches("otter", id, "WAITING");
  const { problems } = await cluster.ask("otter", async (control) => control.status());
  expect(problems).toEqual([]);
});

it("a newcomer learns all else from a node that has one, and is ready", async () => {
  const { otter, badger } = cluster.machines;
  badger.killDaemon();
  await plant({ weight: poison });
  otter.killDaemon();
  otter.loseDisk();
  await cluster.start("otter");
  await cluster.pass(30_000);
  const status = await cluster.ask("otter", async (control) => control.status());
  expect(status).toMatchObject({ ready: true, queues: { open: 1 } });
});
