import { expect, it } from "vitest";

import { gpuCountOf, sharedText, silentGpuNodes } from "../../../src/web/pages/nodes/gpu-rows.ts";

const reservedBy = (...shares) => ({
  state: "reserved",
  tasks: shares.map((share) => ({ share })),
});

it("says how much of a shared card is reserved", () => {
  expect(sharedText(reservedBy(0.25, 0.1, 0))).toBe("35% reserved");
  expect(sharedText(reservedBy(0.7, 0.2, 0.1))).toBeUndefined();
  expect(sharedText({ ...reservedBy(0.5), state: "broken" })).toBeUndefined();
});

it("keeps the cards of a node that was shut down", () => {
  const resources = { total: { gpus: 2 }, used: {} };
  const stopped = { name: "otter", state: "left", resources };
  const nodes = [{ name: "rabbit", resources }, stopped, { name: "plain", state: "left" }];
  const view = { gpus: [], nodes: [{ name: "rabbit" }], missingNodes: [] };
  expect(silentGpuNodes(nodes, view)).toEqual([stopped]);
  expect(gpuCountOf(stopped)).toBe(2);
});
