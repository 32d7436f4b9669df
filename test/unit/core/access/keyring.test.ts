/**
 * Goal: keyrings converge in any order of merges, stay bounded, and never revive a revoked secret.
 * Method: properties over keyrings built from random rotation steps, and examples for join tokens.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import {
  keyringOf,
  knownSecrets,
  mergeKeyrings,
  validSecrets,
  withActive,
  withJoinSecret,
  withOlderRevoked,
  withStored,
} from "../../../../src/core/access/keyring.ts";
import { limits } from "../../../../src/core/limits.ts";

const secretOf = (generation: number, side = "a") => ({ generation, secret: side + generation });
const founded = keyringOf("cluster", secretOf(0));
const step = fc.tuple(
  fc.constantFrom(withStored, withActive, withOlderRevoked),
  fc.integer({ min: 1, max: 20 }),
  fc.constantFrom("a", "b"),
);
const keyrings = fc
  .array(step, { maxLength: 30, size: "max" })
  .map((steps) => steps.reduce((ring, [act, n, side]) => act(ring, secretOf(n, side)), founded));

test("merging is commutative, associative, idempotent and bounded", async () => {
  await fc.assert(
    fc.property(keyrings, keyrings, keyrings, (a, b, c) => {
      const merged = mergeKeyrings(a, b);
      expect(merged).toEqual(mergeKeyrings(b, a));
      expect(mergeKeyrings(merged, c)).toEqual(mergeKeyrings(a, mergeKeyrings(b, c)));
      expect(mergeKeyrings(merged, a)).toEqual(merged);
      expect(merged.secrets.length).toBeLessThanOrEqual(limits.clusterSecretsMax + 1);
      const revoked = knownSecrets(a).filter((secret) => !validSecrets(a).includes(secret));
      expect(validSecrets(merged).filter((secret) => revoked.includes(secret))).toEqual([]);
    }),
  );
});

test("an outdated join token changes nothing, however many rotations ago", () => {
  let ring = founded;
  for (let generation = 1; generation <= 2 * limits.clusterSecretsMax; generation += 1) {
    ring = withOlderRevoked(ring, secretOf(generation));
    for (let old = 0; old <= generation; old += 1) {
      expect(withJoinSecret(ring, secretOf(old))).toBe(ring);
    }
  }
});

test("a token from the other side of a partition replaces newer secrets", () => {
  const joined = withJoinSecret(withOlderRevoked(founded, secretOf(2)), secretOf(1, "b"));
  expect(validSecrets(joined)).toEqual(["b1"]);
  expect(knownSecrets(joined)).toEqual(["b1", "a2", "a0"]);
});

test("a node that joined with a bare rotated secret learns the cluster's id", () => {
  const rotated = withOlderRevoked(founded, secretOf(1));
  expect(mergeKeyrings(keyringOf("other", { generation: 0, secret: "a1" }), rotated)).toEqual(
    rotated,
  );
});
