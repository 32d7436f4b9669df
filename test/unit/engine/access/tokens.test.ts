/**
 * Goal: a token opens what it is for at every node, also after a restart, and at none once it is
 * removed, whoever was away when that was said; a task's own token is good while it runs.
 * Method: whole engines on doubles that share a clock and a network.
 */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import type { NodeId } from "../../../../src/core/ids.ts";
import { diskFull, endFaults, setFault } from "../../../doubles/faulty-level.ts";
import { createManualClock, type ManualClock } from "../../../doubles/manual-clock.ts";
import { createMemoryNetworks, type MemoryNetworks } from "../../../doubles/memory-network.ts";
import { createSeededRandom } from "../../../doubles/seeded-random.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";

const [rabbit, otter] = ["rabbit" as NodeId, "otter" as NodeId];
const dayMs = 24 * 3_600_000;

let clock: ManualClock;
let networks: MemoryNetworks;
let worlds: EngineWorld[];

beforeEach(() => {
  clock = createManualClock();
  networks = createMemoryNetworks({ clock });
  worlds = [];
});

afterEach(async () => {
  endFaults();
  for (const world of worlds) await world.dispose();
});

async function start(id: NodeId, seeds: readonly string[] = []): Promise<EngineWorld> {
  const random = createSeededRandom(id.length);
  const world = await createEngineWorld({ nodeId: id, name: id, seeds }, (ports) => ({
    ...ports,
    clock,
    random,
    network: networks.join(id),
  }));
  worlds.push(world);
  return world;
}

/** What comes of `asked` while other nodes have the time to answer. */
async function soon<T>(asked: Promise<T>): Promise<T> {
  const [answer] = await Promise.all([asked, clock.run(5_000)]);
  return answer;
}

describe("an access token", () => {
  it("opens what it is for, and nothing without its secret", async () => {
    const { control } = (await start(rabbit)).engine;
    const made = await control.createAccessToken({ scope: "submit", name: "ci" }, "ann");
    expect(made).toMatchObject({ name: "ci", createdBy: "ann", expiresAt: null, untold: [] });
    const bearer = { kind: "token", name: "ci", scope: "submit", owner: "ci" };
    expect(control.bearerOf(made.token)).toEqual(bearer);
    const changed = made.token.replace(/.$/, (digit) => (digit === "0" ? "1" : "0"));
    for (const wrong of [changed, made.id, made.token.slice(1), `${made.token}0`, ""]) {
      expect(control.bearerOf(wrong)).toBeUndefined();
    }
  });

  it("is on disk without its secret, and good after a restart", async () => {
    const world = await start(rabbit);
    const { token, id } = await world.engine.control.createAccessToken({ scope: "read" }, "local");
    const secret = token.slice(token.lastIndexOf("_") + 1);
    const stored = await world.store.get("token", id);
    expect(stored).toMatchObject({ id, scope: "read" });
    expect(JSON.stringify(stored)).not.toContain(secret);
    networks.crash(rabbit);
    const next = await world.restart();
    expect(next.engine.control.bearerOf(token)).toMatchObject({ scope: "read" });
  });

  it("ends with its time, and is dropped a day later", async () => {
    const world = await start(rabbit);
    const { control } = world.engine;
    const made = await control.createAccessToken({ scope: "read", lifeMs: 5_000 }, "local");
    await clock.run(4_999);
    expect(control.bearerOf(made.token)).toBeDefined();
    await clock.run(1);
    expect(control.bearerOf(made.token)).toBeUndefined();
    expect(control.accessTokens()).toMatchObject([{ id: made.id }]);
    clock.jump(dayMs);
    await clock.run(120_000);
    expect(control.accessTokens()).toEqual([]);
    expect(await world.store.get("token", made.id)).toBeUndefined();
  });

  it("is removed by its name or the beginning of its id; the name is free again", async () => {
    const { control } = (await start(rabbit)).engine;
    const ci = await control.createAccessToken({ scope: "read", name: "ci" }, "local");
    const other = await control.createAccessToken({ scope: "read" }, "local");
    const again = control.createAccessToken({ scope: "admin", name: "ci" }, "local");
    await expect(again).rejects.toMatchObject({ code: "TOKEN_EXISTS" });
    const local = control.createAccessToken({ scope: "read", name: "local" }, "local");
    await expect(local).rejects.toMatchObject({ code: "FIELD_INVALID" });
    await control.removeAccessToken("ci");
    await control.removeAccessToken(other.id.slice(0, 6));
    expect([ci, other].map(({ token }) => control.bearerOf(token))).toEqual([undefined, undefined]);
    for (const gone of ["ci", other.id, ""]) {
      await expect(control.removeAccessToken(gone)).rejects.toMatchObject({
        code: "TOKEN_UNKNOWN",
      });
    }
    await control.createAccessToken({ scope: "read", name: "ci" }, "local");
    expect(control.accessTokens()).toHaveLength(1);
  });

  it("is the one that is removed by its name, not an expired one that had it before", async () => {
    const { control } = (await start(rabbit)).engine;
    await control.createAccessToken({ scope: "read", name: "ci", lifeMs: 1_000 }, "local");
    await clock.run(1_000);
    const { id, token } = await control.createAccessToken({ scope: "read", name: "ci" }, "local");
    expect(await control.removeAccessToken("ci")).toMatchObject({ id });
    expect(control.bearerOf(token)).toBeUndefined();
  });

  it("is not made while nothing can be stored; those that there are stay good", async () => {
    const { control } = (await start(rabbit)).engine;
    const { token } = await control.createAccessToken({ scope: "read" }, "local");
    setFault("batch", diskFull);
    const failing = control.createAccessToken({ scope: "read", name: "ci" }, "local");
    await expect(failing).rejects.toMatchObject({ code: "STORE_UNAVAILABLE" });
    expect(control.bearerOf(token)).toBeDefined();
  });
});

describe("in a cluster an access token", () => {
  it("is known to all when its maker hears of it, and to who joins later", async () => {
    const first = (await start(rabbit)).engine.control;
    const early = await first.createAccessToken({ scope: "read", name: "early" }, "local");
    const second = (await start(otter, ["/memory/rabbit"])).engine.control;
    expect(() => second.bearerOf(early.token)).toThrow(
      expect.objectContaining({ code: "NODE_SYNCING" }),
    );
    await clock.run(5_000);
    expect(second.bearerOf(early.token)).toMatchObject({ name: "early" });
    const late = await soon(first.createAccessToken({ scope: "admin", name: "late" }, "local"));
    expect(late.untold).toEqual([]);
    expect(second.bearerOf(late.token)).toMatchObject({ name: "late" });
  });

  it("that was removed is good nowhere, from when a node that was away is back", async () => {
    const first = (await start(rabbit)).engine.control;
    const second = (await start(otter, ["/memory/rabbit"])).engine.control;
    await clock.run(5_000);
    const { token } = await soon(first.createAccessToken({ scope: "read", name: "ci" }, "local"));
    networks.cut(rabbit, otter);
    const removed = await soon(second.removeAccessToken("ci"));
    expect(removed.untold).toEqual([rabbit]);
    expect([first, second].map((control) => control.bearerOf(token)?.kind)).toEqual([
      "token",
      undefined,
    ]);
    networks.heal();
    await clock.run(60_000);
    expect(first.bearerOf(token)).toBeUndefined();
    expect(first.accessTokens()).toEqual([]);
  });
});

describe("the token of a task", () => {
  it("stands for its task while that attempt runs, on its node, over a restart too", async () => {
    const world = await start(rabbit);
    const { id } = await world.submit({});
    const token = world.runner.launched[0]?.environment["BLANKET_TASK_TOKEN"] ?? "";
    const other = token.replace(/_1_/, "_2_");
    expect(world.engine.control.bearerOf(token)).toEqual({ kind: "task", id });
    expect(world.engine.control.bearerOf(other)).toBeUndefined();
    networks.crash(rabbit);
    const { control } = (await world.restart()).engine;
    expect(control.bearerOf(token)).toEqual({ kind: "task", id });
    world.runner.end(id);
    await clock.run(100);
    expect(control.bearerOf(token)).toBeUndefined();
  });
});
