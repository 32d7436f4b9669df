import { expect, it } from "vitest";

import { inlineItems, parseRanges } from "../../../../src/core/group/inline-items.ts";

function refusal(text: string): unknown {
  const message: unknown = expect.stringContaining(text);
  return expect.objectContaining({ code: "FIELD_INVALID", message });
}

it.each([
  ["3", [3]],
  ["0-10:4", [0, 4, 8]],
  [" 7 – 8 , 1..2", [1, 2, 7, 8]],
  ["1-4:2,4", [1, 3, 4]],
])("reads the ranges %s", (text, numbers) => {
  const items = inlineItems({ kind: "range", ranges: parseRanges(text) });
  expect(items.count).toBe(numbers.length);
  expect(numbers.map((_number, position) => items.indexAt(position))).toEqual(numbers);
});

it.each([
  ["", "not a range"],
  ["1-3,", "not a range"],
  ["-1", "not a range"],
  ["5-1", "1-5"],
  ["1-5:0", "step of 0"],
  ["1-5,5", "overlap at 5"],
])("refuses the ranges %j", (text, words) => {
  expect(() => parseRanges(text)).toThrow(refusal(words));
});

it("varies the last axis of a matrix fastest, and counts from 1", () => {
  const axes = ["A", "B"].map((name) => ({ name, values: ["1", "2"] }));
  const items = inlineItems({ kind: "matrix", axes });
  expect(items.at(1)).toEqual({ text: "A=1 B=2", variables: { A: "1", B: "2" } });
  expect(items.indexAt(1)).toBe(2);
});

it("names the exact size of an array that is too large", () => {
  const axes = Array.from({ length: 64 }, (_unused, n) => ({ name: `A${n}`, values: ["0", "1"] }));
  expect(() => inlineItems({ kind: "matrix", axes })).toThrow(refusal("18446744073709551616"));
  const ranges = parseRanges("0-1000000");
  expect(() => inlineItems({ kind: "range", ranges })).toThrow(refusal("1000001"));
});
