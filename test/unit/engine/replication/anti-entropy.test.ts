/**
 * Goal: nodes go on exchanging what they know, whatever one of them can't take or tell now, and
 * don't exchange for ever what they will never know alike.
 * Method: whole engines in virtual time; records are changed on the disk of one that is down.
 */
import { expect, it } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import type { TaskRecord } from "../../../../src/core/record/record.ts";
import type { Machine } from "../../../sim/host/machine.ts";
import type { Voice } from "../../../sim/network/voice.ts";
import { weekly } from "../../../support/retention.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const daysMs = 8 * 24 * 3_600_000;
/** Nodes look for what is over once a minute. */
const roundMs = 61_000;

/** Has the type of an ended task want it kept, on a node that is down. */
function wantKept(machine: Machine, id: string): void {
  const record = machine.disk().get("task", id) as TaskRecord;
  const { decided } = record;
  const spec = { ...decided.spec, retention: { ...decided.spec.retention, keep: "archive" } };
  const value = { ...record, decided: { ...decided, spec } } as TaskRecord;
  machine.disk().apply([{ kind: "put", table: "task", key: id, value }]);
}

/** How often a task has been read from this disk since. */
function countReads(machine: Machine, id: string): () => number {
  const disk = machine.disk();
  const { get } = disk;
  let reads = 0;
  disk.get = (table, key) => {
    if (table === "task" && key === id) reads += 1;
    return get(table, key);
  };
  return () => reads;
}

it("what can't be told in whole is exchanged from time to time, not all the time", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {} });
  const { rabbit, otter } = cluster.machines;
  const { id } = await cluster.submit("rabbit", 0);
  await cluster.reaches("otter", id, "SUCCESS");
  const record = rabbit.disk().get("task", id) as TaskRecord;
  rabbit.killDaemon();
  otter.killDaemon();
  const started = { ...record.started[1], typeEnvironment: { LARGE: "x".repeat(140_000) } };
  const value = { ...record, started: { 1: started } } as TaskRecord;
  rabbit.disk().apply([{ kind: "put", table: "task", key: id, value }]);
  otter.disk().apply([{ kind: "delete", table: "task", key: record.id }]);
  await cluster.start("rabbit", "otter");
  await cluster.pass(30_000);
  const reads = countReads(rabbit, id);
  await cluster.pass(60_000);
  expect(reads()).toBeLessThan(50);
  const nodes = await cluster.ask("otter", (control) => control.nodes());
  expect(nodes.find(({ name }) => name === "rabbit")).toMatchObject({ lag: 0 });
});

it("what could not be kept is told to nobody once all others have collected it", async () => {
  const { machines, ...cluster } = await startVirtualCluster({
    rabbit: { ...weekly, tags: ["large"] },
    otter: weekly,
  });
  const { rabbit } = machines;
  const { id } = await cluster.submit("rabbit", 10, { tags: ["large"] });
  await cluster.reaches("otter", id, "SUCCESS");
  rabbit.killDaemon();
  wantKept(rabbit, id);
  rabbit.files().keep = () => Promise.reject(new Error("the disk is broken"));
  await cluster.start("rabbit");
  for (const { clock } of Object.values(machines)) clock.set(daysMs);
  await cluster.pass(2 * roundMs);
  expect(machines.otter.disk().get("task", id)).toBeUndefined();
  const reads = countReads(rabbit, id);
  await cluster.submit("otter", 10);
  await cluster.pass(60_000);
  expect([reads(), rabbit.disk().get("task", id)?.id]).toEqual([0, id]);
});

it("what is packed for hours holds up no other task than the next one of its key", async () => {
  const { machines, weather, ...cluster } = await startVirtualCluster({
    rabbit: { ...weekly, tags: ["large"] },
    otter: weekly,
    badger: weekly,
  });
  const { rabbit } = machines;
  const first = await cluster.submit("rabbit", 10, { tags: ["large"], key: "weekly" });
  for (const name of ["rabbit", "otter", "badger"] as const) {
    await cluster.reaches(name, first.id, "SUCCESS");
  }
  rabbit.killDaemon();
  wantKept(rabbit, first.id);
  const packed = Promise.withResolvers<void>();
  const kept: TaskId[] = [];
  rabbit.files().keep = ({ record }) => {
    kept.push(record.id);
    return packed.promise;
  };
  await cluster.start("rabbit");
  for (const { clock } of Object.values(machines)) clock.set(daysMs);
  await cluster.pass(2 * roundMs);
  for (const other of ["otter", "badger"]) {
    weather.cut("rabbit", other);
    weather.cut(other, "rabbit");
  }
  await cluster.sees("otter", "rabbit", "dead");
  const next = await cluster.submit("otter", 10, { key: "weekly" });
  const others = [await cluster.submit("otter", 10), await cluster.submit("badger", 10)];
  weather.clear();
  for (const { id } of others) {
    await cluster.until("it is on rabbit's disk", async () => rabbit.disk().get("task", id));
  }
  const find = () => cluster.ask("rabbit", (control) => control.find(first.id));
  expect(await find()).toMatchObject({ createdAt: first.createdAt });
  packed.resolve();
  await cluster.until("rabbit has the next one", async () => {
    return (await find()).createdAt === next.createdAt;
  });
  expect(kept).toEqual([first.id]);
});

it("a newcomer gets what it lacks from one node, not from each", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: {}, stoat: {} });
  const { stoat, ...others } = cluster.machines;
  const { id } = await cluster.submit("rabbit", 0);
  for (const name of ["rabbit", "otter", "badger"] as const) {
    await cluster.reaches(name, id, "SUCCESS");
  }
  stoat.killDaemon();
  stoat.loseDisk();
  await cluster.pass(20_000);
  const reads = Object.values(others).map((machine) => countReads(machine, id));
  await cluster.start("stoat");
  await cluster.until("it knows the task", async () => stoat.disk().get("task", id));
  await cluster.pass(5_000);
  expect(reads.filter((count) => count() > 0)).toHaveLength(1);
});

it(
  "a newcomer far away does not take a round trip for each frame, and is left alone",
  { tags: "smoke" },
  async () => {
    let compared = 0;
    const voice: Voice = (message) => {
      if (message.kind === "question" && message.question.kind === "compare") compared += 1;
      return message;
    };
    const { machines, weather, ...cluster } = await startVirtualCluster({
      rabbit: { voice },
      stoat: {},
    });
    machines.stoat.killDaemon();
    machines.stoat.loseDisk();
    const submission = { type: "plain", environment: {}, tags: ["nowhere"], files: [] };
    await cluster.pass(20_000);
    await cluster.ask("rabbit", (control) =>
      Promise.all(Array.from({ length: 4_000 }, () => control.submit(submission, "test"))),
    );
    weather.slow("rabbit", "stoat", 200);
    compared = 0;
    await cluster.start("stoat");
    await cluster.pass(10_000);
    const status = await cluster.ask("stoat", async (control) => control.status());
    expect(status).toMatchObject({ ready: true, queues: { open: 4_000 } });
    expect(compared).toBeLessThan(5);
  },
);

it("a newcomer gets ready where each answer takes longer than a second", async () => {
  const { machines, weather, ...cluster } = await startVirtualCluster({ rabbit: {}, stoat: {} });
  machines.stoat.killDaemon();
  machines.stoat.loseDisk();
  await cluster.pass(20_000);
  const { id } = await cluster.submit("rabbit", 0);
  await cluster.reaches("rabbit", id, "SUCCESS");
  weather.slow("rabbit", "stoat", 1_200);
  await cluster.start("stoat");
  await cluster.pass(30_000);
  const status = await cluster.ask("stoat", async (control) => control.status());
  expect(status).toMatchObject({ ready: true });
  expect(machines.stoat.disk().get("task", id)?.id).toBe(id);
});

it("a newcomer turns to another node where one is there and never answers", async () => {
  let isHung = false;
  const voice: Voice = (message) => (isHung && message.kind === "answer" ? undefined : message);
  const { machines, ...cluster } = await startVirtualCluster({
    rabbit: { voice },
    otter: {},
    stoat: {},
  });
  await cluster.submit("otter", 0);
  for (let joins = 0; joins < 20; joins += 1) {
    machines.stoat.killDaemon();
    machines.stoat.loseDisk();
    await cluster.pass(20_000);
    isHung = true;
    await cluster.start("stoat");
    await cluster.pass(10_000);
    const status = await cluster.ask("stoat", async (control) => control.status());
    expect(status).toMatchObject({ ready: true });
    isHung = false;
  }
});
