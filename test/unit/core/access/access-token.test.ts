/**
 * Goal: all nodes come to know the same of a token, whatever order they hear it in, and nothing
 * makes a revoked one good again.
 * Method: fast-check over what nodes may know of one token.
 */
import { assert, boolean, constantFrom, option, property, record } from "fast-check";
import { expect, test } from "vitest";

import {
  isForgettable,
  isValid,
  isWithdrawn,
  joinTokens,
  type AccessToken,
} from "../../../../src/core/access/access-token.ts";
import { oneOfEach } from "../../../support/stored.ts";
import { noon } from "../../../support/values.ts";

const { expiresAt: _expiresAt, ...lasting } = { ...oneOfEach.token, revoked: false };

/** One token, of which a newer version may have more to say. */
const known = record({
  revoked: boolean(),
  signedOut: boolean(),
  later: option(constantFrom(1, 2)),
}).map(({ revoked, signedOut, later }): AccessToken => ({
  ...lasting,
  revoked,
  ...(revoked && signedOut && { signedOut }),
  ...(later === null ? {} : { later }),
}));

test("joining is the same in any order, any grouping and any number", async () => {
  await assert(
    property(known, known, known, (a, b, c) => {
      expect(joinTokens(a, b)).toEqual(joinTokens(b, a));
      expect(joinTokens(joinTokens(a, b), c)).toEqual(joinTokens(a, joinTokens(b, c)));
      expect(joinTokens(a, { ...a })).toBe(a);
      expect(joinTokens(a, b).revoked).toBe(a.revoked || b.revoked);
      expect(isWithdrawn(joinTokens(a, b))).toBe(isWithdrawn(a) || isWithdrawn(b));
    }),
  );
});

test("a token is good until it expires or is revoked, and forgotten when no clock is so late", () => {
  const expiring = { ...lasting, expiresAt: noon };
  expect([isValid(lasting, noon), isValid({ ...lasting, revoked: true }, 0)]).toEqual([
    true,
    false,
  ]);
  expect([isValid(expiring, noon - 1), isValid(expiring, noon)]).toEqual([true, false]);
  const dayMs = 24 * 3_600_000;
  expect(isForgettable(expiring, noon + dayMs)).toBe(false);
  expect(isForgettable(expiring, noon + dayMs + 1)).toBe(true);
  expect(isForgettable({ ...lasting, revoked: true }, Number.MAX_SAFE_INTEGER)).toBe(false);
});
