import { describe, expect, it } from "vitest";

import { card, neighbour } from "../../../src/web/pages/group/graph-geometry.ts";
import { layOut } from "../../../src/web/pages/group/graph-layout.ts";
import { spansOf, ticksFor, type Timed } from "../../../src/web/pages/group/timeline.ts";

const stepsOf = (needs: Record<string, string[]>) =>
  Object.entries(needs).map(([name, needed]) => ({ name, needs: needed }));

describe("the layout of a workflow", () => {
  const diamond = stepsOf({ a: [], b: ["a"], constructor: ["a"], d: ["a", "b", "constructor"] });

  it.each([false, true])("puts each step after its needs (vertical: %s)", (isVertical) => {
    const { centres, edges } = layOut(diamond, isVertical);
    const [axis, size] = isVertical ? (["y", card.height] as const) : (["x", card.width] as const);
    expect(edges).toHaveLength(5);
    for (const { from, to } of edges) {
      expect(centres.get(to)![axis]).toBeGreaterThan(centres.get(from)![axis] + size);
    }
  });

  it("moves between steps with the arrow keys", () => {
    const chain = layOut(stepsOf({ a: [], b: ["a"], c: ["b"] }), false);
    const keys = ["ArrowLeft", "ArrowRight", "ArrowUp", "x"];
    expect(keys.map((key) => neighbour(chain, "b", key))).toEqual(["a", "c", undefined, undefined]);
  });

  it("leaves out the longest edges of a tangled graph, and counts them", () => {
    const names = Array.from({ length: 48 }, (_, number) => `s${number}`);
    const chain = names.map((name, number) => ({ name, needs: number ? [`s${number - 1}`] : [] }));
    const { edges, omitted } = layOut([...chain, { name: "end", needs: names }], false);
    expect([omitted, edges.find(({ to }) => to === "end")?.from]).toEqual([3, "s3"]);
  });

  it("draws a draft with a cycle and unknown needs", () => {
    const { edges } = layOut(stepsOf({ a: ["b", "a", "typo"], b: ["a", "a"] }), false);
    expect(edges.map(({ from, to }) => from + to).toSorted()).toEqual(["ab", "ba"]);
    expect(layOut([], false)).toMatchObject({ width: 0, height: 0 });
  });
});

describe("a row of the Gantt chart", () => {
  const at = (ms: number | null) => (ms === null ? null : new Date(ms).toISOString());
  function spans(state: Timed["state"], end: number | null, ...runs: [number, number | null][]) {
    const attempts = runs.map(([from, to]) => ({ startedAt: at(from)!, finishedAt: at(to) }));
    const startedAt = attempts.at(-1)?.startedAt ?? null;
    return spansOf({ state, launchedAt: at(10), startedAt, finishedAt: at(end), attempts }, 99).map(
      ({ kind, from, to }) => `${kind} ${from}-${to}`,
    );
  }

  it("separates waiting from each attempt", () => {
    expect(spans("RUNNING", null, [20, 30], [40, null])).toEqual([
      "waiting 10-20",
      "retried 20-30",
      "waiting 30-40",
      "ran 40-99",
    ]);
    expect(spans("SCHEDULED", null, [10, 30])).toEqual(["retried 10-30", "waiting 30-99"]);
    expect(spans("STOPPED", 50)).toEqual(["waiting 10-50"]);
  });

  it("has no negative span if clocks disagree", () => {
    expect(spans("SUCCESS", 8, [5, 8])).toEqual(["ran 10-10"]);
  });

  it.each([
    [0, "0s 0.01s"],
    [170_000, "0s 30s 1m 1m30s 2m 2m30s 3m"],
    [9 * 86_400_000, "0s 2d 4d 6d 8d 10d"],
  ])("has round ticks for %i ms", (ms, labels) => {
    expect(ticksFor(ms).map(({ label }) => label)).toEqual(labels.split(" "));
  });
});
