/**
 * Goal: a task that was given up and still runs keeps its files until it has ended.
 * Method: an engine that finds such a task at its start, on doubles; and three engines in virtual
 * time, of which two have already forgotten what runs on the third.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, beforeEach, describe, expect, it } from "vitest";

import type { TaskId } from "../../../../src/core/ids.ts";
import { limits } from "../../../../src/core/limits.ts";
import { diskFull, endFaults, setFault } from "../../../doubles/faulty-level.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";
import { weekly } from "../../../support/retention.ts";
import { closed } from "../../../support/values.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

describe("a task that was given up", () => {
  let world: EngineWorld;
  let id: TaskId;

  beforeEach(async () => {
    world = await createEngineWorld(weekly);
    writeFileSync(
      join(world.types, "bulky.toml"),
      'command = "true"\n[retention]\nmax_bytes = 100\n',
    );
    id = (await world.submit({ type: "bulky" })).id as TaskId;
    await world.reaches(id, "RUNNING");
    world.files.write(id, "out", "x".repeat(1_000));
    world.kill();
    const record = await world.store.get("task", id);
    if (record === undefined) throw new Error("it is not stored");
    const outcome = { kind: "lost", at: world.clock.now() } as const;
    const value = closed({ n: 1, why: "lost", owner: record.origin, outcome });
    const lost = { ...record, decided: { ...record.decided, value } };
    await world.store.write([{ kind: "put", table: "task", key: id, value: lost }]);
    world = await world.restart();
    expect(await world.find(id)).toMatchObject({ state: "LOST" });
  });

  afterEach(async () => {
    endFaults();
    await world.dispose();
  });

  it("makes no room for others while it runs", async () => {
    world.clock.jump(1);
    const newer = await world.submit({ type: "bulky" });
    await world.reaches(newer.id, "RUNNING");
    world.runner.end(newer.id);
    await world.clock.run(60_001);
    expect(world.files.has(id)).toBe(true);
    world.runner.end(id);
    await world.clock.run(60_001);
    expect(world.files.has(id)).toBe(false);
  });

  it("leaves once it has ended, however long ago its time was over", async () => {
    world.clock.jump(2 * limits.retentionMs);
    await world.clock.run(60_001);
    expect(world.files.has(id)).toBe(true);
    world.runner.end(id);
    await world.clock.run(60_001);
    await expect(world.find(id)).rejects.toMatchObject({ code: "TASK_UNKNOWN" });
    expect(world.files.has(id)).toBe(false);
  });

  it("keeps its files while the keeper has not said yet that it runs", async () => {
    const { promise, resolve } = Promise.withResolvers<void>();
    world.runner.answerAfter(promise);
    setFault("batch", diskFull);
    await expect(world.submit({})).rejects.toMatchObject({ code: "STORE_UNAVAILABLE" });
    endFaults();
    world.clock.jump(2 * limits.retentionMs);
    await world.clock.run(120_000);
    expect(world.files.has(id)).toBe(true);
    resolve();
    await world.clock.run(120_000);
    expect(world.files.has(id)).toBe(true);
  });
});

it("a task that others have forgotten stays where it runs until it has ended", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {}, badger: { tags: ["gpu"] } });
  const { rabbit, otter, badger } = cluster.machines;
  const { id } = await cluster.submit("badger", 60_000, { tags: ["gpu"] });
  await cluster.reaches("badger", id, "RUNNING");
  for (const machine of [rabbit, otter]) machine.killDaemon();
  const record = badger.disk().get("task", id);
  if (record === undefined) throw new Error("it is not stored");
  const { origin, boot, seq } = record;
  for (const machine of [rabbit, otter]) {
    machine.disk().apply([
      { kind: "delete", table: "task", key: id },
      { kind: "delete", table: "register", key: `${id}/0` },
      { kind: "put", table: "gone", key: origin, value: { [boot]: [[seq, seq]] } },
    ]);
  }
  await cluster.start("rabbit", "otter");
  await cluster.pass(20_000);
  expect(await cluster.ask("badger", (control) => control.find(id))).toMatchObject({ id });
  expect(badger.keeper().running()).toBe(1);
  await cluster.until("it has left", async () => badger.disk().get("task", id) === undefined);
  expect(badger.keeper().running()).toBe(0);
});
