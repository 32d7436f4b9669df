/**
 * Goal: a task says so if all that it needs is held by tasks that may be waiting for their own.
 * Method: whole engines with two slots each, in virtual time.
 */
import { expect, test } from "vitest";

import { range, startGroupCluster } from "../../../support/group-cluster.ts";

const held = "held-by-submitters";
const plain = { type: "plain", environment: { LABEL: "long" }, tags: [], files: [] };

async function start(names = ["rabbit"], member = {}) {
  const cluster = await startGroupCluster(names, member);
  cluster.script.long = { runMs: 3_600_000 };
  async function submit(from?, fields = {}) {
    const { task } = await cluster.at((control) =>
      control
        .actingAs({ owner: "one", task: from?.id }, control)
        .submit({ ...plain, ...fields }, "one"),
    );
    await cluster.pass(3_000);
    return cluster.find(task);
  }
  return { ...cluster, submit, why: ({ id }) => cluster.at((control) => control.why(id)) };
}

test("the holders of all slots have waiting tasks or arrays", async () => {
  const { submit, find, why, at, pass } = await start(["rabbit", "otter"], { slots: 1 });
  const outers = [await submit(), await submit()];
  const inner = await submit(outers[0]);
  expect(inner.cause).toBe("slots-busy");
  expect((await why(outers[0])).summary).toBe("");
  const array = await submit(outers[1], range(3));
  expect(array.cause).toBe(held);
  for (const outer of outers) {
    expect((await find(inner, "otter")).reason).toContain(outer.id.slice(0, 8));
    expect((await why(outer)).summary).toContain(outers[0].id.slice(0, 8));
  }
  expect((await submit()).cause).toBe("slots-busy");
  await at((control) => control.cancel(array.id));
  await pass(3_000);
  expect((await find(inner)).cause).toBe("slots-busy");
});

test("a chain holds the slots, and tasks of other types are not named", async () => {
  const { submit, why, apply } = await start();
  await apply("other", 'command = "long"');
  const outer = await submit(undefined, { type: "other" });
  const inner = await submit(await submit(outer));
  expect(inner.cause).toBe(held);
  expect(inner.reason).not.toContain(outer.id.slice(0, 8));
  expect((await why(outer)).summary).not.toBe("");
});

test.each([{ pool: "db" }, { resources: { licence: 1 } }])(
  "a submitter holds %j",
  async (needs) => {
    const capacity = { amounts: { licence: 1 }, gpus: [] };
    const { submit, at } = await start(["rabbit"], { slots: 3, capacity });
    await at((control) => control.setPoolLimit("db", 1));
    const outer = await submit(undefined, needs);
    expect((await submit(await submit(), needs)).cause).toMatch(/^(pool|resources-busy)$/);
    expect((await submit(outer, needs)).cause).toBe(held);
  },
);

test("a key does not compare the submitting task, and a copy does not keep it", async () => {
  const { submit, at, retry, find } = await start(["rabbit"], { slots: 1 });
  const inner = await submit(await submit(), { key: "k" });
  expect(await submit(undefined, { key: "k" })).toMatchObject({ id: inner.id, cause: held });
  await at((control) => control.cancel(inner.id));
  expect((await find(await retry(inner))).cause).toBe("slots-busy");
});
