/** Goal: a task gets the right card, or is told why not. Method: a ledger with unequal cards. */
import { expect, it } from "vitest";

import { hostWith, noTimeLimit } from "../../../../src/core/placement/host.ts";
import { planPlacements } from "../../../../src/core/placement/plan.ts";
import { waitingCause, whyWaiting } from "../../../../src/core/placement/why.ts";
import { matchesCard } from "../../../../src/core/resources/gpus.ts";
import { createLedger } from "../../../../src/core/resources/ledger.ts";
import { fitOf, holdFor, noCapacity } from "../../../../src/core/resources/room.ts";

const cards = [
  { id: "0", model: "NVIDIA H100 PCIe", memoryBytes: 85e9 },
  { id: "1", model: "NVIDIA L40S", memoryBytes: 48e9 },
  { id: "2", model: "NVIDIA A10G", memoryBytes: 23.8e9 },
];
const one = (more = {}) => ({ type: "t", tags: [], resources: { gpus: 1 }, ...more });

function ledgerWith(states = [], problem?: string) {
  const ledger = createLedger(noCapacity);
  ledger.setGpus({ cards: cards.map((card, at) => ({ ...card, state: states[at] })), problem });
  return ledger;
}

it.each([
  [{}, [], "012"],
  [{}, ["outside"], "120"],
  [{}, ["busy", "broken"], "2"],
  [{ gpuMemory: 24e9 }, [], "210"],
  [{ gpuMemory: 25e9 }, [undefined, "outside"], "01"],
  [{ gpuModel: ["a10g", "h100"] }, [], "02"],
  [{ gpuMemory: 40e9, resources: { gpus: 1, "gpus:share": 500 } }, [], "1100"],
])("gives %j, on cards that are %j, the GPUs %s", (filter, states, expected) => {
  const [ledger, given] = [ledgerWith(states), []];
  while (fitOf(one(filter), ledger.room()) === "now") {
    given.push(ledger.plan(one(filter)));
    ledger.take(given.at(-1));
  }
  expect(given.flatMap(({ gpus }) => gpus).join("")).toBe(expected);
});

it.each([
  ["a100", "NVIDIA A100-SXM4-80GB", true],
  ["rtx4090", "NVIDIA GeForce RTX 4090", true],
  ["RTX_2080-Ti", "NVIDIA GeForce RTX 2080 Ti", true],
  ["a10", "NVIDIA A100-SXM4-80GB", false],
  ["l40", "NVIDIA L40S", false],
  ["-", "NVIDIA L40S", false],
  ["h100", undefined, false],
])("takes %s for %s: %s", (name, model, expected) => {
  expect(matchesCard({ gpuModel: [name] }, { id: "0", model })).toBe(expected);
});

it("keeps only the cards that the waiting task can use", () => {
  const ledger = ledgerWith();
  ledger.take({ amounts: { gpus: 1 }, gpus: ["0"] });
  ledger.hold(holdFor({ resources: { gpus: 2 }, gpuMemory: 40e9 }));
  expect([fitOf(one(), ledger.room()), ledger.plan(one()).gpus]).toEqual(["now", ["2"]]);
  expect(fitOf(one({ gpuModel: ["l40s"] }), ledger.room())).toBe("held");
});

it.each([
  [["h10"], [], "no-node", "1 × NVIDIA H100 PCIe (85 GB)"],
  [["h100"], ["busy"], "gpus-unavailable", "gpu_busy_memory on GPU 0"],
  [["h100"], ["broken"], "gpus-unavailable", "on otter, it hangs"],
])("explains a wait for %j on cards that are %j", (gpuModel, states, cause, text) => {
  const room = ledgerWith(states, "it hangs").room();
  const groups = [{ node: "otter", tags: new Set(), total: 1, free: 1, room }];
  expect(waitingCause(one({ gpuModel }), undefined, groups)).toBe(cause);
  expect(whyWaiting(one({ gpuModel }), undefined, groups)).toContain(text);
});

it.each([
  ["the smallest card that is enough", [one({ gpuMemory: 40e9 })], ["1"]],
  ["the youngest attempt", [one()], ["0"]],
  ["one for each task", [one({ gpuMemory: 40e9 }), one({ gpuMemory: 40e9 })], ["1", "0"]],
  [
    "nothing that a task ahead would take",
    [one({ preemptible: true }), one({ resources: { gpus: 3 } })],
    [],
  ],
])("preempts %s", (_, line, expected) => {
  const slots = { tags: new Set(), count: 8 };
  const occupants = cards.map(({ id }, at) => {
    const reserved = { amounts: { gpus: 1 }, gpus: [id] };
    return {
      id,
      priority: 0,
      slots,
      reserved,
      limit: noTimeLimit,
      isPreemptible: true,
      startedAt: 9 - at,
    };
  });
  const { starts } = planPlacements({
    hosts: [hostWith({ id: "otter", idle: ledgerWith().room(), slots: [slots] }, occupants)],
    queues: line.map((needs, createdAt) => [
      { id: `t${createdAt}`, priority: 0, createdAt, needs },
    ]),
    shares: () => 0,
    termsOf: () => ({ nodes: ["otter"], limit: noTimeLimit }),
    kept: new Map(),
    turns: new Set(),
    now: 10,
  });
  expect(starts.flatMap(({ victims }) => victims.map(({ id }) => id))).toEqual(expected);
});
