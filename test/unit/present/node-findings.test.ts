import { expect, it } from "vitest";

import type { NodeView } from "../../../src/core/membership/node-view.ts";
import { nodeFindings } from "../../../src/present/health/nodes.ts";

const healthy = {
  state: "alive",
  lag: 3,
  clockOffsetMs: -40,
  lastSeenAt: "2026-11-24T10:00:00Z",
  disk: { freeBytes: 5e10, totalBytes: 1e11 },
};

it.each([
  [{}, []],
  [{ disk: { freeBytes: 0, totalBytes: 0 }, clockOffsetMs: null }, []],
  [{ disk: { freeBytes: 5e9, totalBytes: 1e11 } }, ["disk"]],
  [{ disk: { freeBytes: 1e8, totalBytes: 2e8 } }, []],
  [{ disk: { freeBytes: 2e11, totalBytes: 4e12 } }, []],
  [{ disk: { freeBytes: 1e7, totalBytes: 2e8 } }, ["disk!"]],
  [{ disk: { freeBytes: 1e9, totalBytes: 4e12 } }, ["disk!"]],
  [{ diskWarning: { recentBytes: 6e10, largest: [] } }, ["disk"]],
  [{ keeperProblem: "no", clockOffsetMs: -2_500, lag: 31 }, ["keeper!", "clocks!", "records!"]],
  [{ state: "suspect" }, ["peers"]],
  [{ state: "dead", lag: 900 }, ["records!"]],
  [{ state: "dead", missedRotation: true }, ["records!"]],
  [{ state: "left", lag: 900 }, []],
])("a node with %j has the problems %j", (fields, expected) => {
  const problems = nodeFindings({ ...healthy, ...fields } as NodeView, "rabbit", 0);
  expect(problems.map(({ about, severity }) => about + (severity === "bad" ? "!" : ""))).toEqual(
    expected,
  );
});
