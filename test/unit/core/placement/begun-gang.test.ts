/** Goal: a gang with a claim gets its other places first. Method: the orders, directly. */
import { expect, it } from "vitest";

import { lineUp } from "../../../../src/core/gang/lineup.ts";
import { compareInLine } from "../../../../src/core/placement/fair-share.ts";
import { withinCap } from "../../../../src/core/placement/gpu-cap.ts";

const older = { id: "older", owner: "ada", priority: 0, createdAt: 1, needs: { type: "a" } };
const member = { ...older, id: "member", gang: "gang", createdAt: 2 };

it("goes before an older task that has its turn, and before a higher priority", () => {
  const line = { shares: () => 0, turns: new Set(["older"]), begun: new Set(["gang"]) };
  expect(compareInLine(line, member, older)).toBeLessThan(0);
  expect(compareInLine(line, member, { ...older, priority: 1 })).toBeLessThan(0);
});

it("stays first in its pool, although an older gang is no longer capped", () => {
  const gang = { ...older, size: 2, pool: "p", eligible: ["a", "b"], returning: 0, claimed: 0 };
  const standings = lineUp([gang, { ...gang, id: "begun", createdAt: 2, claimed: 1 }]);
  expect(standings.get("older")).toEqual({ kind: "behind", gang: "begun" });
});

it("is followed by a task whose victims have stopped, unless another is more urgent", () => {
  const line = { shares: () => 0, turns: new Set(["older"]), owed: new Set(["gang"]) };
  expect(compareInLine(line, member, older)).toBeLessThan(0);
  expect(compareInLine(line, member, { ...older, priority: 1 })).toBeGreaterThan(0);
});

it("stays under the cap, although its claim leaves too little for an earlier task", () => {
  const facts = {
    amountOf: ({ gang }) => (gang ? 1_000 : 4_000),
    isStuck: () => false,
    hasBegun: ({ gang }) => gang !== undefined,
  };
  expect(withinCap([older, member], 3_000, facts)).toEqual([member]);
});
