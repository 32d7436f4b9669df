/**
 * Goal: a usage history survives damage, and thinning keeps its peaks and its CPU time.
 * Method: random series, with random text and cut lines between their points.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import {
  formatPoint,
  parseHistory,
  thinHistory,
  type UsagePoint,
} from "../../src/core/resources/history.ts";

const figures = fc.record({
  durationMs: fc.integer({ min: 1, max: 60_000 }),
  cpus: fc.nat(64_000).map((milli) => milli / 1_000),
  memoryBytes: fc.option(fc.nat()),
  gpuLoad: fc.option(fc.nat(100)),
  gpuMemoryBytes: fc.option(fc.nat()),
});
const series = fc.array(figures, { minLength: 1, maxLength: 60, size: "max" }).map((all) => {
  let at = 1_800_000_000_000;
  return all.map((each) => ({ at: (at += each.durationMs), ...each }));
});

test("damage loses no other point, and adds none", async () => {
  const other = fc.constantFrom("[2,1,1,1,1,1,1]", "[1,99999999999999999,1,1,1,1,1]", "\0\0");
  await fc.assert(
    fc.property(series, fc.oneof(fc.string(), other), fc.nat(), (points, junk, cut) => {
      const lines = points.map(formatPoint);
      const text = lines.map((line) => `\n${junk}${line.slice(0, cut % line.length)}${line}`);
      expect(parseHistory(text.join(""))).toEqual(points);
    }),
  );
});

function totals(points: readonly UsagePoint[]) {
  const durationMs = points.reduce((sum, point) => sum + point.durationMs, 0);
  return {
    durationMs,
    cpus: points.reduce((sum, point) => sum + point.cpus! * point.durationMs, 0) / durationMs,
    memory: Math.max(...points.map((point) => point.memoryBytes ?? -1)),
    gpuMemory: Math.max(...points.map((point) => point.gpuMemoryBytes ?? -1)),
  };
}

test("thinning keeps the period, the peaks and the average", async () => {
  await fc.assert(
    fc.property(series, fc.integer({ min: 1, max: 30 }), (points, pointsMax) => {
      const thinned = thinHistory(points, pointsMax);
      const before = totals(points);
      expect(thinned.length).toBeLessThanOrEqual(pointsMax);
      expect(totals(thinned)).toEqual({ ...before, cpus: expect.closeTo(before.cpus, 2) });
    }),
  );
});
