import { expect, test } from "vitest";

import { timeoutFor } from "../../../../src/core/peer/round-trip.ts";

test.each([
  [undefined, 700],
  [2, 700],
  [300, 1_800],
  [60_000, 6_000],
])("a round trip of %s ms gives a response %i ms", (roundTripMs, timeoutMs) => {
  expect(timeoutFor("response", 700, roundTripMs)).toBe(timeoutMs);
});
