/**
 * Goal: attached workers live exactly as long as whoever holds them, also where another node has
 * them: neither end outlives the other, nor the way between the two.
 * Method: two whole engines on doubles that share a clock and a network.
 *
 * @module-tag smoke
 */
import { Readable } from "node:stream";

import { afterEach, beforeEach, describe, expect, it } from "vitest";

import type { NodeId } from "../../../../src/core/ids.ts";
import type { WorkerView } from "../../../../src/core/worker.ts";
import type { BulkHandler, Network } from "../../../../src/ports/network.ts";
import { createManualClock, type ManualClock } from "../../../doubles/manual-clock.ts";
import { createMemoryNetworks, type MemoryNetworks } from "../../../doubles/memory-network.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";

const [rabbit, otter] = ["rabbit" as NodeId, "otter" as NodeId];

let clock: ManualClock;
let networks: MemoryNetworks;
let asked: EngineWorld;
let other: EngineWorld;
let hold: AbortController;
/** In place of what otter answers by itself. */
let bulk: BulkHandler | undefined;

beforeEach(async () => {
  clock = createManualClock();
  networks = createMemoryNetworks({ clock });
  hold = new AbortController();
  bulk = undefined;
  asked = await start(rabbit);
  other = await start(otter, ["/memory/rabbit"]);
  await clock.run(5_000);
});

afterEach(async () => {
  await asked.dispose();
  await other.dispose();
});

function start(id: NodeId, seeds: readonly string[] = []): Promise<EngineWorld> {
  const network = networks.join(id);
  const listen: Network["listen"] = (listener, own) =>
    network.listen(listener, (...request) => (bulk ?? own)(...request));
  return createEngineWorld({ nodeId: id, name: id, seeds, slots: 0 }, (ports) => ({
    ...ports,
    clock,
    network: { ...network, listen },
  }));
}

async function attach(node: string, count = 1): Promise<readonly WorkerView[]> {
  const adding = asked.engine.control.attachWorkers(["gpu"], count, hold, node);
  const [workers] = await Promise.all([adding, clock.run(100)]);
  return workers;
}

/** The workers that this node itself has. */
async function workersOf({ engine }: EngineWorld): Promise<readonly WorkerView[]> {
  const [workers] = await Promise.all([engine.control.workers(), clock.run(5_000)]);
  return workers.filter(({ node }) => node === engine.control.status().node);
}

describe.each(["rabbit", "otter"])("a worker that %s is asked for", (node) => {
  const world = () => (node === "rabbit" ? asked : other);

  it("ends with its holder, after the task that it runs", async () => {
    const [worker] = await attach(node);
    expect(worker).toMatchObject({ node, kind: "attached", tags: ["gpu"], state: "idle" });
    await clock.run(30_000);
    const [task] = await Promise.all([world().submit({ type: "gpu" }), clock.run(5_000)]);
    expect(await world().reaches(task.id, "RUNNING")).toMatchObject({ workerId: worker?.id });
    hold.abort();
    expect(await workersOf(world())).toMatchObject([{ id: worker?.id, state: "stopping" }]);
    world().runner.end(task.id);
    await clock.run(100);
    expect(await workersOf(world())).toEqual([]);
  });

  it("is gone where its holder went before it was there", async () => {
    hold.abort();
    await attach(node).catch(() => undefined);
    expect(await workersOf(world())).toEqual([]);
  });

  it("ends alone, though others were stopped before whose ids it begins with", async () => {
    await attach(node);
    const kept = new AbortController();
    const more = world().engine.control.attachWorkers(["gpu"], 10, kept);
    await Promise.all([more, clock.run(100)]);
    const [first, ...rest] = await workersOf(world());
    for (const { id } of [first, ...rest.slice(0, -1)].filter((each) => each !== undefined)) {
      await world().engine.control.stopWorker(id);
    }
    hold.abort();
    expect(await workersOf(world())).toMatchObject([{ id: `${node}-attached-11` }]);
  });

  it("is refused past the most that a node may have", async () => {
    await expect(attach(node, 1_025)).rejects.toMatchObject({
      code: "QUEUE_FULL",
      message: expect.stringContaining(`${node} has 0 workers`) as string,
    });
  });
});

describe("a worker of another node", () => {
  it("ends when the node that was asked for it dies", async () => {
    await attach("otter", 2);
    expect(await workersOf(other)).toHaveLength(2);
    asked.kill();
    networks.crash(rabbit);
    await clock.run(1_000);
    expect(await workersOf(other)).toEqual([]);
  });

  it("is lost to its holder when its node dies", async () => {
    await attach("otter");
    other.kill();
    networks.crash(otter);
    await clock.run(1_000);
    expect(hold.signal.aborted).toBe(true);
  });

  it("is gone at both ends once nothing gets from one to the other", async () => {
    await attach("otter");
    networks.cut(rabbit, otter);
    await clock.run(30_000);
    expect([hold.signal.aborted, await workersOf(other)]).toEqual([true, []]);
  });

  it("is refused where many commands hold some, since files need streams, too", async () => {
    await Promise.all([...Array(16)].map(() => attach("otter")));
    const refused = attach("otter").catch((error: unknown) => error);
    expect(await refused).toMatchObject({
      code: "QUEUE_FULL",
      message:
        "otter has reached its limit of 16 worker commands attached through rabbit; connect to otter directly, or start more workers per command.",
    });
    hold = new AbortController();
    expect(await attach("rabbit")).toHaveLength(1);
  });

  it("fails with NODE_AWAY if that node does not serve the request", async () => {
    bulk = async () => ({ head: "absent", body: Readable.from([]) });
    await expect(attach("otter")).rejects.toMatchObject({
      code: "NODE_AWAY",
      details: { node: "otter" },
    });
  });

  it("can't be had while that node is away", async () => {
    other.kill();
    networks.crash(otter);
    await clock.run(60_000);
    await expect(attach("otter")).rejects.toThrow(/^otter has been unreachable for .+; try again/);
  });
});
