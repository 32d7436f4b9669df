import { expect, it } from "vitest";

import type { NodeId } from "../../../../src/core/ids.ts";
import { targetVoters, type Candidate } from "../../../../src/core/placement/target-voters.ts";

const node = (id: string, more: Partial<Candidate> = {}): Candidate => {
  return { id: id as NodeId, isClockClose: true, isCordoned: false, ...more };
};

it("chooses three voters or one, and never two", () => {
  const nodes = ["a", "b", "c", "d"].map((id) => node(id));
  const sizes = [0, 1, 2, 3, 4].map((count) => targetVoters(nodes.slice(0, count), []).length);
  expect(sizes).toEqual([0, 1, 1, 3, 3]);
});

it("ranks by clock, then by cordon, then by preference", () => {
  const nodes = [node("late", { isClockClose: false }), node("idle", { isCordoned: true })];
  const preferred = ["late", "idle", "b"] as NodeId[];
  expect(targetVoters([...nodes, node("a"), node("b")], preferred)).toEqual(["b", "a", "idle"]);
  expect(targetVoters(nodes, preferred)).toEqual(["idle"]);
});
