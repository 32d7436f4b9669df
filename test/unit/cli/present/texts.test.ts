/**
 * Goal: times, ids and columns are short, and nothing that a task says can move the cursor.
 * Method: single values.
 */
import stringWidth from "string-width";
import { expect, test } from "vitest";

import { shareBar } from "../../../../src/cli/present/progress-bar.ts";
import { shortIds } from "../../../../src/cli/present/short-id.ts";
import { displayWidth, fit } from "../../../../src/cli/present/width.ts";
import { harmless } from "../../../../src/present/harmless.ts";
import { age, ranFor, shortDuration } from "../../../../src/present/times.ts";

const now = Date.parse("2026-11-24T10:10:00.000Z");

test.each([
  [0, "0s"],
  [99, "99ms"],
  [230, "0.2s"],
  [9_999, "9.9s"],
  [119_999, "119s"],
  [120_000, "2m"],
  [7_199_000, "119m"],
  [7_200_000, "2h"],
  [172_800_000, "2d"],
])("%d ms is %s", (ms, text) => {
  expect(shortDuration(ms)).toBe(text);
});

test("a clock that is behind shows no negative age", () => {
  expect(age("2026-11-24T10:10:01.000Z", now)).toBe("0s");
});

test.each([
  [0, 30, "[--------------------]   0 %  x"],
  [29, 30, "[###################-]  96 %  x"],
  [31, 30, "[####################] 100 %  x"],
  [0, 0, "[####################] 100 %  x"],
])("%d of %d is %s", (done, total, bar) => {
  expect(shareBar(done, total, "x")).toBe(bar);
});

test("the run time stands still between two attempts", () => {
  const [startedAt, finishedAt] = ["2026-11-24T10:00:00Z", "2026-11-24T10:00:05Z"];
  const task = { startedAt, finishedAt: null };
  expect(ranFor({ ...task, attempts: [{ startedAt, finishedAt }] }, now)).toBe("5s");
  expect(ranFor({ ...task, attempts: [task] }, now)).toBe("10m");
});

test("ids never end in a dash", () => {
  const short = shortIds(["0e4f61d2-1000", "0e4f61d2-2000", "9ab03c11-3000"]);
  expect(short("0e4f61d2-1000")).toBe("0e4f61d2-1");
  expect(shortIds(["0e4f61d2-1", "0e4f61d3-1"])("0e4f61d2-1")).toBe("0e4f61d2");
  expect(shortIds([])("0e4f61d2-1")).toBe("0e4f61d2");
});

test("wide characters take two columns, and marks none", () => {
  expect(displayWidth("日本")).toBe(4);
  expect(displayWidth("e\u0301")).toBe(1);
  expect(fit("日本語", 5)).toBe("日本…");
  expect(fit("abc", 0)).toBe("");
});

test.each(["👩‍💻", "🇩🇪", "⚠️", "👍🏽", "1️⃣", "日"])(
  "%s takes two columns, and is never split",
  (one) => {
    expect(displayWidth(one)).toBe(2);
    const cut = [1, 2, 3, 4, 5, 6].map((width) => fit(one.repeat(3), width));
    expect(cut).toEqual(["…", "…", `${one}…`, `${one}…`, `${one}${one}…`, one.repeat(3)]);
  },
);

test("the shortcut for narrow characters agrees with the library", () => {
  const all = Array.from({ length: 0x2800 }, (_unused, code) => String.fromCodePoint(code));
  expect(all.filter((one) => displayWidth(one) !== stringWidth(one))).toEqual([]);
});

test("control characters become spaces", () => {
  expect(harmless("a\u001B[2Jb\nc\u009B1m")).toBe("a [2Jb c 1m");
});
