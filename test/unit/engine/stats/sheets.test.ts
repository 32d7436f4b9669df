import { hash } from "node:crypto";

import { expect, it } from "vitest";

import {
  dayMs,
  emptySheet,
  isSheet,
  joinSpans,
  sheetId,
  withSpan,
} from "../../../../src/core/hours/sheet.ts";
import { periodOf } from "../../../../src/core/hours/view.ts";
import { createSheets } from "../../../../src/engine/hours/sheets.ts";

const sha256 = (data) => hash("sha256", data);
const sheetOf = (day: number, createdOn = day) =>
  emptySheet(sheetId(sha256, `${day}`), day, createdOn);
const days = (first: number, length: number) => Array.from({ length }, (_, at) => first + at);

it("keeps today and 400 earlier days, of which a wrong date displaces one", () => {
  const sheets = createSheets();
  const add = (all) => sheets.settle(sheets.prepare(all));
  add(days(1_000, 402).map((day) => sheetOf(day)));
  expect([sheets.stored.size, sheets.firstKeptDay()]).toEqual([401, 1_001]);
  expect(sheets.prepare([sheetOf(1_000)])).toEqual([]);
  add(days(9_000, 401).map((day) => sheetOf(day, 9_400)));
  expect(sheets.firstKeptDay()).toBe(1_002);
  expect(sheets.prepare([sheetOf(1_402)])).toMatchObject([{ kind: "delete" }, { kind: "put" }]);
});

it("joins spans without changing any day's totals", () => {
  const rate = { owner: "ada", cpus: 2, gpus: 0.5, to: 2.5 * dayMs };
  const spans = [0.25, 0.5, 1.5].map((day) => ({ ...rate, from: day * dayMs }));
  const totals = (all) => days(0, 3).map((day) => all.reduce(withSpan, sheetOf(day)));
  expect(joinSpans(spans)).toHaveLength(2);
  expect(totals(joinSpans(spans))).toEqual(totals(spans));
});

it.each([{ id: "x" }, { day: -1 }, { owners: ["ada"] }, { gap: {} }])(
  "rejects a sheet with %j",
  (change) => {
    expect([sheetOf(1), { ...sheetOf(1), ...change }].map(isSheet)).toEqual([true, false]);
  },
);

it.each([{ since: "" }, { until: "2026-02-30" }, { since: "2026-02-02", until: "2026-02-02" }])(
  "refuses the period %j",
  (query) => {
    expect(() => periodOf(query)).toThrow(expect.objectContaining({ code: "QUERY_INVALID" }));
  },
);
