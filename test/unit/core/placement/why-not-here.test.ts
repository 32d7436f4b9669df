/**
 * Goal: what stands behind a node's name in `blanket why` is true and short.
 * Method: one case a phrase, over the groups of workers of one node.
 */
import { expect, it } from "vitest";

import { whyNotHere } from "../../../../src/core/placement/why-not-here.ts";
import type { WorkerGroup } from "../../../../src/core/placement/why.ts";

function group(tags: readonly string[], total: number, free: number): WorkerGroup {
  return { node: "rabbit", tags: new Set(tags), total, free };
}

const needs = { type: "render", tags: ["gpu", "linux"] };
const tags = ["gpu", "linux", "bash"];

it.each<[string, readonly WorkerGroup[]]>([
  ["", [group(tags, 2, 1)]],
  ["accepts no tasks", []],
  ["accepts no tasks", [group(tags, 0, 0)]],
  ["lacks gpu", [group(["linux"], 2, 2)]],
  ["lacks gpu", [group([], 1, 1), group(["linux"], 1, 1)]],
  ["lacks gpu, linux", [group(["bash"], 2, 2)]],
  ["its slot is busy", [group(tags, 1, 0), group(["bash"], 1, 0)]],
  [
    "its slot is busy, and its idle workers lack gpu, linux",
    [group(tags, 1, 0), group(["bash"], 1, 1)],
  ],
  ["both slots are busy", [group(tags, 2, 0)]],
  ["all 3 slots are busy", [group(tags, 2, 0), group(needs.tags, 1, 0)]],
])("%s", (phrase, groups) => {
  expect(whyNotHere(needs, undefined, groups)).toBe(phrase);
});

it("names a type that is not there, or does not load, first", () => {
  expect(whyNotHere(needs, "missing", [])).toBe("has no task type render");
  expect(whyNotHere(needs, "invalid", [])).toBe("its task type render failed to load");
});
