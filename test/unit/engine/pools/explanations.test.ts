/**
 * Goal: pools, warnings and refusals give the real reason why work does not start.
 * Method: whole engines in virtual time.
 */
import { expect, test } from "vitest";

import { range, startGroupCluster } from "../../../support/group-cluster.ts";

const plain = { type: "plain", environment: {}, tags: [], files: [] };

test("a task without a value for per gets a warning", async () => {
  const { apply, at } = await startGroupCluster(["rabbit"]);
  await apply("db", 'command = "true"\nconcurrency = { limit = 1, per = "REGION" }');
  const warnings = async (environment) =>
    (await at((control) => control.submit({ ...plain, type: "db", environment }, "test"))).warnings;
  expect(await warnings({})).toEqual([expect.stringContaining("REGION")]);
  expect(await warnings({ REGION: "north" })).toEqual([]);
});

test("a pool lists the table of each type", async () => {
  const { apply, at } = await startGroupCluster(["rabbit"]);
  await apply("a", 'command = "true"\nconcurrency = { limit = 1, pool = "db" }');
  await apply("b", 'command = "true"\nconcurrency = { rate = "5/m", pool = "db" }');
  expect((await at(async (control) => control.pool("db"))).tables).toEqual([
    { type: "a", limit: 1, rate: null, per: null },
    { type: "b", limit: null, rate: "5/m", per: null },
  ]);
});

test("a gang that its pool has become too small for waits in that pool", async () => {
  const { at, job, pass, script, started } = await startGroupCluster();
  await at((control) => control.setPoolLimit("db", 2));
  script.holder = { runMs: 3_600_000 };
  await job("holder", { pool: "db" });
  await started("holder");
  const gang = await job("g", { pool: "db", gang: 2 });
  await at((control) => control.setPoolLimit("db", 1));
  await pass(10_000);
  const pool = await at(async (control) => control.pool("db"));
  expect(pool).toMatchObject({ waiting: 1, waiters: [{ id: gang.id }] });
});

test("an array for every node that fits on none is refused for its size", async () => {
  const { submit } = await startGroupCluster(["rabbit"]);
  const fields = { array: { items: { kind: "nodes" } }, resources: { memory: 5e15 } } as const;
  await expect(submit(fields)).rejects.toThrow("the largest node has");
});

test("an array whose members never ran has no start time", async () => {
  const { at, job, pass, find, ended } = await startGroupCluster(["rabbit"]);
  const array = await job("a", { ...range(2), tags: ["nowhere"] });
  await pass(1_000);
  expect((await find(array)).startedAt).toBeNull();
  await at((control) => control.cancel(array.id));
  expect((await ended(array)).startedAt).toBeNull();
  expect((await ended(await job("b", range(2)))).startedAt).not.toBeNull();
});

test("why gives the place among the tasks that wait for the same permits", async () => {
  const { apply, at, job, pass, script } = await startGroupCluster(["rabbit"], { slots: 4 });
  await apply("db", 'command = "holder"\nconcurrency = { limit = 1, per = "REGION" }');
  script.holder = { runMs: 3_600_000 };
  const add = (REGION, fields = {}) =>
    job("db", { type: "db", environment: { REGION, LABEL: "holder" }, ...fields });
  for (const region of ["north", "south"]) await add(region);
  await pass(1_000);
  const tasks = [
    await add("north", { tags: ["nowhere"] }),
    await add("north"),
    await add("south"),
    await add("north", range(2)),
    await add("north", { priority: 5 }),
  ];
  await pass(1_000);
  const places = [];
  for (const { id } of tasks) places.push((await at((control) => control.why(id))).queue?.place);
  expect(places).toEqual([undefined, 2, 1, 3, 1]);
});
