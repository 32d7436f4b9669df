/**
 * Goal: a node offers MIG instances with their sizes, one to a task.
 * Method: a whole engine on doubles, with a machine that the test changes.
 */
import { expect, it } from "vitest";

import {
  change,
  configured,
  end,
  findings,
  gpus,
  masked,
  mib,
  placed,
  restart,
  start,
  states,
  submit,
  used,
  world,
} from "./gpu-world.ts";

const divided = { isMig: true, instances: ["3g.40gb", "1g.10gb"] };
const ids = async () => (await gpus()).map(({ id }) => id);

it.each([undefined, "0,MIG-1-0,MIG-1-1"])("offers instances with the mask %s", async (mask) => {
  await start({ cards: [{}, divided] }, masked(mask));
  const { reason } = await world.submit({ resources: { gpus: 2 } });
  expect(reason).toContain("cannot use MIG instances");
  for (const gpuMemory of [10e9, 30e9]) await world.submit({ resources: { gpus: 1 }, gpuMemory });
  expect(placed()).toEqual(["MIG-1-1", "MIG-1-0"]);
});

it("divides the memory that compute instances share", async () => {
  await start({ cards: [{ isMig: true, instances: ["1c.4g.20gb", "1c.4g.20gb", "2c.4g.20gb"] }] });
  for (const gpuMemory of [18e9, 10e9, 6e9, 5e9])
    await world.submit({ resources: { gpus: 1 }, gpuMemory });
  expect(placed()).toEqual(["MIG-0-2", "MIG-0-0"]);
});

it.each([{ capacity: configured }, masked("0")])("obeys the config %j", async (options) => {
  await start({ cards: [divided] }, options);
  expect(await ids()).toEqual(["0"]);
  expect(await findings()).toMatchObject([{ text: expect.stringContaining("MIG") }]);
});

it("leaves all instances to an adopted attempt that has the whole card", async () => {
  await start({ cards: [divided, {}] }, { capacity: configured });
  const { id } = await submit();
  await restart(masked(undefined));
  expect(await states()).toBe("reserved,reserved,free");
  expect((await submit()).gpus).toEqual(["1"]);
  const next = await submit();
  expect(next.state).toBe("WAITING");
  await end(id);
  await world.reaches(next.id, "RUNNING");
});

it("counts a task's memory only on its own instance", async () => {
  await start({ cards: [divided] });
  const { id } = await submit();
  await change({ cards: [{ ...divided, ...used }], origins: { 7: { taskIds: [id] } } });
  expect(await gpus()).toMatchObject([
    { tasks: [{ memoryBytes: 5_000 * mib }] },
    { state: "free", tasks: [] },
  ]);
});

it("follows a card that is divided, lost and joined again", async () => {
  await start({ cards: [{}, {}] });
  await change({ cards: [{}, { isMig: true }] });
  expect(await states()).toBe("free,broken");
  expect(await findings()).toMatchObject([{ text: expect.stringContaining("no instances") }]);
  await change({ cards: [{}, divided] });
  expect(await ids()).toEqual(["0", "MIG-1-0", "MIG-1-1"]);
  await change({ cards: [{}, { isLost: true }] });
  expect(await states()).toBe("free,broken,broken");
  await change({ cards: [{}, {}] });
  expect(await ids()).toEqual(["0", "1"]);
});
