/**
 * Goal: a task is found by its name, labels, key and time, on every node and after a restart.
 * Method: whole engines in virtual time.
 */
import { expect, it, onTestFinished } from "vitest";

import { limits } from "../../../../src/core/limits.ts";
import { createEngineWorld } from "../../../support/engine-world.ts";
import { startVirtualCluster } from "../../../support/virtual-cluster.ts";

const page = { limit: 100, offset: 0, newestFirst: false };

async function startWorld() {
  const world = await createEngineWorld();
  onTestFinished(() => world.dispose());
  const waiting = async (fields = {}) => (await world.submit({ tags: ["gpu"], ...fields })).id;
  const idOf = async (text) => (await world.find(text)).id;
  return { world, control: world.engine.control, waiting, idOf };
}

it("filters by name, label and text, also after an edit and a restart", async () => {
  const { world, control, waiting } = await startWorld();
  const a = await waiting({ name: "Build", labels: { team: "data", q: "a=b" } });
  const b = await waiting({ name: "old", labels: { team: "" } });
  await waiting();
  await control.edit(b, { name: "build" });
  await control.cancel(a);
  const cases = [
    [{ name: "build" }, [b]],
    [{ name: "old" }, []],
    [{ labels: [{ key: "team" }] }, [a, b]],
    [{ labels: [{ key: "team", value: "" }] }, [b]],
    [{ labels: [{ key: "team" }, { key: "q", value: "a=b" }] }, [a]],
    [{ labels: [{ key: "constructor" }] }, []],
    [{ search: "BUILD" }, [a, b]],
    [{ search: "team=dat" }, [a]],
  ];
  async function check({ list, count, find }) {
    for (const [filter, ids] of cases) {
      const found = (await list(filter, page)).map(({ id }) => id);
      expect([filter, new Set(found), await count(filter)]).toEqual([
        filter,
        new Set(ids),
        ids.length,
      ]);
    }
    expect((await find("Build")).id).toBe(a);
    await expect(find("old")).rejects.toMatchObject({ code: "TASK_UNKNOWN" });
  }
  await check(control);
  await check((await world.restart()).engine.control);
});

it("since and until look at a task's end, or at its creation if it has not ended", async () => {
  const { world, control, waiting } = await startWorld();
  const [ended, open] = [await waiting(), await waiting()];
  world.clock.advance(1_000);
  const time = Date.parse((await control.cancel(ended)).finishedAt);
  expect(await control.list({ since: time }, page)).toMatchObject([{ id: ended }]);
  expect(await control.list({ until: time }, page)).toMatchObject([{ id: open }]);
});

it("resolves a unique name or key, and lists the candidates otherwise", async () => {
  const { control, waiting, idOf } = await startWorld();
  const [named, keyed] = [await waiting({ name: "x" }), await waiting({ key: "y", name: "y" })];
  expect([await idOf("x"), await idOf("y")]).toEqual([named, keyed]);
  const other = await waiting({ key: "x" });
  await expect(idOf("x")).rejects.toMatchObject({
    code: "ID_AMBIGUOUS",
    details: { candidates: expect.arrayContaining([named, other]) },
  });
  expect([await idOf("name:x"), await idOf("key:x")]).toEqual([named, other]);
  await control.remove(named);
  expect(await idOf("x")).toBe(other);
  for (let count = 0; count <= limits.candidatesMax; count += 1) await waiting({ name: "z" });
  await expect(idOf("z")).rejects.toHaveProperty("details.candidates.length", limits.candidatesMax);
});

it("never lets a name or key take the place of an id", async () => {
  const { control, waiting, idOf } = await startWorld();
  const id = await waiting();
  for (const name of [id, id.slice(0, 8)]) {
    await waiting({ name });
    expect(await idOf(name)).toBe(id);
  }
  await waiting({ key: id.slice(0, 5) });
  expect(await idOf(id.slice(0, 5))).toBe(id);
  const short = id.slice(0, 6);
  const named = await waiting({ name: short });
  await expect(control.remove(short)).rejects.toMatchObject({ code: "ID_AMBIGUOUS" });
  expect(await idOf(`name:${short}`)).toBe(named);
  await control.remove(id);
  expect(await idOf(short)).toBe(named);
  // A task's token is bound to this string.
  await expect(idOf(id)).rejects.toMatchObject({ code: "TASK_UNKNOWN" });
});

it("knows a task's newest retry for as long as that exists", async () => {
  const { world, control, waiting } = await startWorld();
  const id = await waiting();
  await control.cancel(id);
  const first = await control.retry(id, "local");
  world.clock.advance(1);
  const second = await control.retry(id, "local");
  const next = (await world.restart()).engine.control;
  expect((await next.find(id)).retriedBy).toBe(second.id);
  expect(await next.list({ retried: true }, page)).toMatchObject([{ id }]);
  await next.remove(second.id);
  expect((await next.find(id)).retriedBy).toBe(first.id);
  await next.remove(first.id);
  expect((await next.find(id)).retriedBy).toBeNull();
});

it("finds a name, a key and a retry through another node, right after the submission", async () => {
  const cluster = await startVirtualCluster({ rabbit: {}, otter: {} });
  const submit = (fields) => cluster.submit("rabbit", 0, { tags: ["gpu"], ...fields });
  const find = (text) => cluster.ask("otter", (control) => control.find(text));
  const { id } = await submit({ name: "nightly" });
  expect((await find("nightly")).id).toBe(id);
  const keyed = await submit({ key: "once" });
  expect((await find("once")).id).toBe(keyed.id);
  await cluster.ask("rabbit", (control) => control.cancel(id));
  const retry = await cluster.ask("rabbit", (control) => control.retry(id, "local"));
  await cluster.until("otter knows the retry", async () => (await find(id)).retriedBy === retry.id);
});

it("names the only unfinished one among an owner's tasks of a name", async () => {
  const { control, waiting, idOf } = await startWorld();
  const unfinished = (name) => idOf(name).catch(({ details }) => details.unfinished);
  const first = await waiting({ name: "x" });
  const second = await waiting({ name: "x" });
  expect(await unfinished("x")).toBeUndefined();
  await control.cancel(second);
  expect(await unfinished("x")).toBe(first);
  await control.cancel(await waiting({ key: "x" }));
  expect([await unfinished("x"), await unfinished("name:x")]).toEqual([undefined, first]);
  await control.cancel(await waiting({ name: "x", owner: "ben" }));
  expect(await unfinished("name:x")).toBeUndefined();
});
