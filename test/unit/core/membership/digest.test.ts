/**
 * Goal: nodes that agree about all members exchange no descriptions, and others repair the
 * difference.
 * Method: one machine; the test plays its peers.
 */
import { expect, it } from "vitest";

import { createLoneMember, memberOf, type LoneMember } from "../../../support/lone-member.ts";

function meeting(self: string, ...others: readonly string[]): LoneMember {
  const node = createLoneMember(memberOf(self));
  for (const other of others) node.meet(memberOf(other));
  return node;
}

/** The members that ada describes in her pongs to three pings from ben. */
function described(ada: LoneMember, digest: number): readonly string[] {
  ada.clear();
  for (const number of [1, 2, 3]) ada.hear("ben", { kind: "ping", number, rumours: [], digest });
  return ada.sent("pong").flatMap(({ message }) => message.rumours.map(({ member }) => member.id));
}

it("the digest depends on the entries, not on their order, and is the same in all versions", () => {
  const ada = meeting("ada", "ben", "cyd");
  const { digest } = meeting("cyd", "ben", "ada").state();
  expect(ada.state().digest).toBe(digest);
  expect(digest).toBe(2_330_161_534);
  const digests = new Set([digest]);
  for (const [status, fields] of [
    ["suspect", {}],
    ["alive", { incarnation: 1 }],
    ["alive", { boot: 2 }],
  ] as const) {
    const member = { ...memberOf("cyd"), ...fields };
    ada.hear("ben", { kind: "rumours", rumours: [{ status, member }] });
    digests.add(ada.state().digest);
  }
  expect(digests.size).toBe(4);
});

it("pongs describe each member in turn, but only while the digests differ", () => {
  const ada = meeting("ada", "ben", "cyd");
  const { digest } = ada.state();
  // These pongs use up the gossip about the new members.
  for (let round = 0; round < 4; round += 1) described(ada, digest);
  expect(described(ada, digest)).toEqual([]);
  expect(described(ada, digest + 1).toSorted()).toEqual(["ada", "ben", "cyd"]);
});

it("a peer that sends a digest gets one back, even if its hello was lost", () => {
  const ada = meeting("ada");
  ada.give({ kind: "connected", peer: memberOf("ben").id });
  ada.hear("ben", { kind: "ping", number: 1, rumours: [], digest: 1 });
  expect(ada.sent("pong")).toMatchObject([{ message: { digest: ada.state().digest } }]);
});
