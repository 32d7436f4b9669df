import { expect, it } from "vitest";

import { type Backoff, backoffMs } from "../../../src/core/backoff.ts";

const delaysOf = (backoff: Backoff) => [0, 1, 2, 3, 4].map((waits) => backoffMs(backoff, waits));

it("doubles from the first delay up to the maximum", () => {
  expect(delaysOf({ first: 250, max: 1_500 })).toEqual([250, 500, 1_000, 1_500, 1_500]);
});

it("grows by another factor", () => {
  expect(delaysOf({ first: 1, max: 60, growth: 4 })).toEqual([1, 4, 16, 60, 60]);
});

it("stays at the maximum when the power overflows", () => {
  expect(backoffMs({ first: 250, max: 1_500 }, 5_000)).toBe(1_500);
});
