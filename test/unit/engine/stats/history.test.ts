/** Goal: the sums depend only on each task's latest record, and stay within their limits. */
import { expect, test } from "vitest";

import { limits } from "../../../../src/core/limits.ts";
import type { TaskRecord } from "../../../../src/core/record/record.ts";
import type { Value } from "../../../../src/core/register/value.ts";
import { binOf, summarize } from "../../../../src/core/stats/histogram.ts";
import { createStatsHistory } from "../../../../src/engine/stats/history.ts";
import { ada, claimed, closed, fresh, id, noon, spec } from "../../../support/values.ts";

const minutes = (count: number) => noon + count * 60_000;

function record(value: Value, more: Partial<TaskRecord> = {}, type = spec.type): TaskRecord {
  const decided = { epoch: 0, value, spec: { ...spec, type } };
  const facts = { started: {}, ended: {}, late: {}, removed: false, forced: false };
  return {
    id,
    origin: ada,
    boot: 1,
    seq: 1,
    createdAt: noon,
    chain: [],
    decided,
    ...facts,
    ...more,
  };
}

const started = { 1: { at: minutes(2) } } as unknown as TaskRecord["started"];
const lost = closed({ n: 1, why: "lost", owner: ada, outcome: { kind: "lost", at: minutes(9) } });
const late = record(lost, { started, late: { 1: { kind: "success", at: minutes(5) } } });
const earlier = [
  record(fresh),
  record(claimed({ n: 1 })),
  record(claimed({ n: 1 }), { started }),
  record(lost),
  record(lost, { started }),
];

function historyOf(records: readonly TaskRecord[], clock = { now: () => minutes(10) }) {
  const history = createStatsHistory(clock);
  for (const [index, each] of records.entries()) history.put(each, records[index - 1]);
  return history;
}

test("any path to a late outcome gives the same numbers", () => {
  const expected = historyOf([late]).read({});
  expect(expected.total).toMatchObject({ submitted: 1, succeeded: 1, failed: 0, queued: 0 });
  expect(expected.buckets.slice(-12, -7).map(({ queued }) => queued)).toEqual([0, 1, 1, 0, 0]);
  for (let subset = 0; subset < 2 ** earlier.length; subset += 1) {
    const path = earlier.filter((_, index) => subset & (1 << index));
    expect(historyOf([...path, ...path, late, late]).read({})).toEqual(expected);
  }
});

test("old events leave a range, and a task that still waits stays in the queue", () => {
  let now = noon;
  const history = historyOf([record(fresh)], { now: () => now });
  now = minutes(61);
  expect(history.read({}).total).toMatchObject({ submitted: 0, queued: 1 });
  expect(history.read({}).buckets.every(({ queued }) => queued === 1)).toBe(true);
  expect(history.read({ range: "day" }).total.submitted).toBe(1);
});

test("types beyond the limit count in the totals, and a query for one is refused", () => {
  const history = historyOf([]);
  for (let n = 0; n <= limits.statsTypesMax; n += 1) history.put(record(fresh, {}, `t${n}`));
  expect(history.read({}).total.submitted).toBe(limits.statsTypesMax + 1);
  expect(history.read({ type: "t0" }).total.submitted).toBe(1);
  expect(() => history.read({ type: `t${limits.statsTypesMax}` })).toThrow(
    expect.objectContaining({ code: "QUERY_INVALID" }),
  );
});

test("percentiles are accurate to 10%", () => {
  for (let ms = 1; ms < 2 ** 32; ms *= 1.07) {
    const seconds = summarize(new Map([[binOf(ms), 1]]))?.p50 ?? 0;
    expect(Math.abs((seconds * 1_000) / ms - 1)).toBeLessThan(0.1);
  }
  const mixed = new Map([
    [binOf(60_000), 6],
    [binOf(-5), 94],
  ]);
  expect(summarize(mixed)).toEqual({ count: 100, p50: 0, p95: expect.closeTo(60, -1) });
});
