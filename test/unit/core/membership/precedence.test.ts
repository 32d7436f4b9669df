/**
 * Goal: of two claims about a member all nodes hold the same one, in whatever order they hear.
 * Method: every pair and triple of a small world of claims.
 */
import { describe, expect, it } from "vitest";

import {
  compareAssertions,
  type MemberAssertion,
} from "../../../../src/core/membership/precedence.ts";
import { memberOf } from "../../../support/lone-member.ts";

const statuses = ["unheard", "alive", "suspect", "dead", "left", "retired"] as const;
const claims: readonly MemberAssertion[] = statuses.flatMap((status) =>
  [1, 2].flatMap((boot) =>
    [0, 1].flatMap((incarnation) =>
      ["ada", "eve"].map((name) => ({
        status,
        member: memberOf("ada", { boot, incarnation, name }),
      })),
    ),
  ),
);

const claim = (
  status: MemberAssertion["status"],
  boot: number,
  incarnation: number,
): MemberAssertion => ({
  status,
  member: memberOf("ada", { boot, incarnation }),
});

describe("claims about one member", () => {
  it("are in one order: equal only to themselves, and never in a circle", () => {
    const sorted = claims.toSorted(compareAssertions);
    for (const [index, lower] of sorted.entries()) {
      for (const [other, upper] of sorted.entries()) {
        expect(Math.sign(compareAssertions(lower, upper))).toBe(Math.sign(index - other));
      }
    }
  });

  it("count by life, then incarnation, then status", () => {
    expect(compareAssertions(claim("alive", 2, 0), claim("dead", 1, 9))).toBeGreaterThan(0);
    expect(compareAssertions(claim("alive", 1, 1), claim("dead", 1, 0))).toBeGreaterThan(0);
    expect(compareAssertions(claim("alive", 1, 0), claim("suspect", 1, 0))).toBeLessThan(0);
    expect(compareAssertions(claim("dead", 1, 0), claim("left", 1, 0))).toBeLessThan(0);
  });

  it("end with its retirement, whatever later life is spoken of", () => {
    expect(compareAssertions(claim("retired", 1, 0), claim("alive", 9, 9))).toBeGreaterThan(0);
  });
});
