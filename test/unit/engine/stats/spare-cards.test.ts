/**
 * Goal: a task that declares nothing stays off the cards of others, and never loses all cards.
 * Method: whole engines on doubles, with a machine that the test changes.
 */
import { expect, it } from "vitest";

import { gpuPace } from "../../../../src/core/gpu/pace.ts";
import { gpuShareKey } from "../../../../src/core/resources/resources.ts";
import {
  change,
  end,
  machine,
  masked,
  placed,
  readings,
  restart,
  start,
  submit,
  used,
  world,
} from "./gpu-world.ts";

async function variablesOfPlainTask(environment = {}) {
  const { id } = await world.submit({ environment });
  const variables = world.runner.launched.at(-1)?.environment ?? {};
  await end(id);
  return variables;
}

const seen = async (environment = {}) =>
  (await variablesOfPlainTask(environment))["CUDA_VISIBLE_DEVICES"];

it("shows the free cards, or else the unreserved ones, or else all", async () => {
  await start({ cards: [{}, {}, {}] });
  expect(await seen()).toBeUndefined();
  await world.submit({ resources: { gpus: 1, [gpuShareKey]: 250 } });
  expect(await variablesOfPlainTask({ CUDA_DEVICE_ORDER: "FASTEST_FIRST" })).toMatchObject({
    CUDA_VISIBLE_DEVICES: "1,2",
    CUDA_DEVICE_ORDER: "PCI_BUS_ID",
  });
  await change({ cards: [{}, used, {}] });
  expect(await seen()).toBe("2");
  await submit();
  expect(await seen()).toBe("1");
  await change({ cards: [{}, {}, {}] });
  await submit();
  expect(await seen()).toBeUndefined();
});

it("goes by the last reading, and renews that seldom while a card is busy", async () => {
  await start({ cards: [used, {}] });
  await change({ cards: [{}, {}] }, 2 * gpuPace.forgetMs);
  expect([await seen(), readings]).toEqual(["1", 0]);
  await change(machine, 3 * gpuPace.idleRetryMs);
  expect([await seen(), readings]).toEqual([undefined, 1]);
});

it("knows the reserved cards after a restart", async () => {
  await start({ cards: [{}, {}] });
  await submit();
  await restart();
  expect(await seen()).toBe("1");
});

it("keeps a task's own mask, unless that names a card which the node hides", async () => {
  await start({ cards: [{}, {}, {}] }, masked("1,2"));
  await submit();
  const masks = [];
  for (const own of ["1", "1,2", "-1", "0"]) masks.push(await seen({ CUDA_VISIBLE_DEVICES: own }));
  expect(masks).toEqual(["1", "1,2", "", "2"]);
});

it("names MIG instances, and the cards after a lost one, by their UUIDs", async () => {
  const divided = { isMig: true, instances: ["1g.10gb", "1g.10gb"] };
  await start({ cards: [divided] });
  await submit();
  expect([...placed(), await seen()]).toEqual(["MIG-0-0", "MIG-0-1"]);
  await start({ cards: [{}, {}, {}] });
  await submit();
  await change({ cards: [{}, { isLost: true }, {}] });
  expect(await seen()).toBe("GPU-2-fake");
});

it("sets AMD's variables, unless the task has an outer mask", async () => {
  const gpuMask = { variables: {}, isAmd: true };
  await start({ error: "none" }, { capacity: { amounts: { gpus: 2 }, gpus: ["0", "1"], gpuMask } });
  await submit();
  expect(await variablesOfPlainTask()).toMatchObject({ HIP_VISIBLE_DEVICES: "1" });
  const own = await variablesOfPlainTask({ ROCR_VISIBLE_DEVICES: "0" });
  expect([own["ROCR_VISIBLE_DEVICES"], own["HIP_VISIBLE_DEVICES"]]).toEqual(["0", undefined]);
});
