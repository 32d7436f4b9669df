/**
 * Goal: a join token is one word that a shell leaves alone, says what was put in, and is refused
 * once any of it is damaged.
 * Method: properties over random secrets, addresses and damages.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import {
  formatJoinToken,
  looksLikeJoinToken,
  parseJoinToken,
  type JoinToken,
} from "../../../../src/contract/config/join-token.ts";
import { sha256 } from "../../../../src/node/sha256.ts";

const address = fc
  .tuple(fc.ipV4(), fc.integer({ min: 1, max: 65_535 }))
  .map(([host, port]) => `/ip4/${host}/tcp/${port}`);
const tokens: fc.Arbitrary<JoinToken> = fc.record(
  {
    secret: fc.uint8Array({ minLength: 32, maxLength: 32 }),
    addresses: fc.array(address, { maxLength: 5 }),
    rotated: fc.record({
      cluster: fc.stringMatching(/^[0-9a-f]{32}$/),
      generation: fc.integer({ min: 1 }),
    }),
  },
  { requiredKeys: ["secret", "addresses"] },
);

test("says what was put in, as one plain word", async () => {
  await fc.assert(
    fc.property(tokens, (token) => {
      const word = formatJoinToken(sha256, token);
      expect(word).toMatch(/^blanket1_[\w-]+$/);
      expect(looksLikeJoinToken(word)).toBe(true);
      const parsed = parseJoinToken(sha256, word);
      expect(parsed).toEqual({ ...token, secret: Uint8Array.from(token.secret) });
    }),
  );
});

test("is refused where a character is another, missing or too many", async () => {
  const damages = fc.record({ at: fc.nat(), put: fc.constantFrom("", "A", "_", "AA", " ", "%") });
  await fc.assert(
    fc.property(tokens, damages, (token, { at, put }) => {
      const word = formatJoinToken(sha256, token);
      const place = "blanket1_".length + (at % (word.length - "blanket1_".length));
      const damaged = word.slice(0, place) + put + word.slice(place + 1);
      fc.pre(damaged !== word);
      const parsed = parseJoinToken(sha256, damaged);
      // Bits behind the last whole byte carry nothing: another last character may mean the same.
      expect([undefined, JSON.stringify(token)]).toContain(parsed && JSON.stringify(parsed));
    }),
  );
});

test.each(["blanket1_", "blanket1_AAAA", "blanket1_A"])("%s is no token", (word) => {
  expect(parseJoinToken(sha256, word)).toBeUndefined();
});
