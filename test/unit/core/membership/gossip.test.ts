/**
 * Goal: what is new gets to everybody, whatever messages are lost, in messages that fit a frame.
 * Method: one machine; what rides on its pings and pongs is read.
 */
import { describe, expect, it } from "vitest";

import type { NodeId } from "../../../../src/core/ids.ts";
import { limits } from "../../../../src/core/limits.ts";
import type { MemberUpdate } from "../../../../src/core/membership/messages.ts";
import { createLoneMember, memberOf, type LoneMember } from "../../../support/lone-member.ts";

const ben = memberOf("ben");
const cyd = memberOf("cyd");

/** What a pong to ben carries. */
function pong(ada: LoneMember, rumours: readonly MemberUpdate[] = []): readonly MemberUpdate[] {
  ada.clear();
  ada.hear("ben", { kind: "ping", number: 1, rumours });
  return ada.sent("pong")[0]?.message.rumours ?? [];
}

describe("news", () => {
  it("ride on a few pings and pongs, then no more", () => {
    const ada = createLoneMember();
    ada.meet(ben, [{ status: "alive", member: cyd }]);
    const told = Array.from({ length: 20 }, () => pong(ada)).map((rumours) =>
      rumours.some(({ member }) => member.id === "cyd"),
    );
    expect(told.filter(Boolean)).toHaveLength(4);
    expect(told.slice(4)).not.toContain(true);
  });

  it("are told to who has old ones", () => {
    const ada = createLoneMember();
    ada.meet(ben);
    ada.meet({ ...cyd, boot: 2 });
    while (pong(ada).length > 0);
    const current = { status: "alive", member: { ...cyd, boot: 2 } };
    expect(pong(ada, [{ status: "dead", member: cyd }])).toEqual([current]);
    ada.clear();
    ada.hear("ben", { kind: "rumours", rumours: [{ status: "dead", member: cyd }] });
    expect(ada.sent("rumours")).toEqual([
      { to: "ben", message: { kind: "rumours", rumours: [current] } },
    ]);
  });
});

describe("pings", () => {
  it("carry only the digest if nothing is new", () => {
    const ada = createLoneMember();
    ada.meet(ben);
    ada.meet(cyd);
    while (pong(ada).length > 0);
    ada.clear();
    ada.wait(3_000, ({ to, message }) => {
      if (message.kind === "ping") ada.hear(to, { ...message, kind: "pong", rumours: [] });
    });
    const bare = { message: { rumours: [], digest: ada.state().digest } };
    expect(ada.sent("ping")).toMatchObject([bare, bare, bare]);
  });
});

describe("a message", () => {
  it("has as many rumours as a frame takes; the rest goes into the next", () => {
    const ada = createLoneMember();
    const types = Object.fromEntries(
      Array.from({ length: 100 }, (_, index) => [`type_${index}`, "0".repeat(64)]),
    );
    const names = Array.from({ length: 20 }, (_, index) => `n${index}`);
    ada.meet(
      ben,
      names.map((name) => ({ status: "alive", member: memberOf(name, { types }) })),
    );
    ada.clear();
    ada.give({ kind: "connected", peer: cyd.id });
    const lists = [...ada.sent("hello"), ...ada.sent("rumours")].map(
      ({ message }) => message.rumours,
    );
    expect(lists.length).toBeGreaterThan(2);
    for (const rumours of lists) {
      expect(JSON.stringify(rumours).length).toBeLessThan(limits.memberUpdatesBytesMax * 1.1);
    }
    expect(lists.flat().map(({ member }) => member.id)).toEqual(["ben", ...names]);
    // What the receiver must refute comes first.
    ada.clear();
    ada.give({ kind: "connected", peer: "n19" as NodeId });
    expect(ada.sent("hello")[0]?.message.rumours[0]?.member.id).toBe("n19");
  });
});

describe("in a large cluster", () => {
  const crowd = Array.from({ length: 200 }, (_, index) => memberOf(`n${index}`));

  /** Ada has joined through ben, and has connected to every member. */
  function joined(): LoneMember {
    const ada = createLoneMember();
    ada.meet(
      ben,
      crowd.map((member) => ({ status: "alive", member })),
    );
    for (const member of crowd) ada.meet(member);
    return ada;
  }

  it("only a few peers get the member list, and each gets its own entry", () => {
    const ada = joined();
    const hellos = ada.sent("hello").slice(1);
    expect(hellos.every(({ to, message }) => message.rumours[0]?.member.id === to)).toBe(true);
    expect(hellos.filter(({ message }) => message.rumours.length > 1).length).toBeLessThan(12);
    expect(ada.sent("rumours").length).toBeLessThan(12);
    expect(pong(ada).length).toBeLessThanOrEqual(64);
  });

  it("a peer that does not know this node gets the member list", () => {
    const ada = joined();
    ada.clear();
    ada.meet(cyd);
    const sent = [...ada.sent("hello"), ...ada.sent("rumours")];
    const ids = sent.flatMap(({ message }) => message.rumours).map(({ member }) => member.id);
    expect(ids).toEqual(expect.arrayContaining(crowd.map(({ id }) => id)));
  });

  it("a proven death is forwarded once", () => {
    const ada = joined();
    ada.clear();
    for (const from of ["n1", "n2"]) {
      ada.hear(from, { kind: "rumours", rumours: [{ status: "dead", member: ben }] });
    }
    expect(ada.sent("rumours")).toHaveLength(16);
  });

  it("a death goes to a sample of the peers, and a removal to all", () => {
    const ada = joined();
    ada.clear();
    ada.give({ kind: "disconnected", peer: ben.id, isRefused: true });
    expect(ada.sent("rumours")).toHaveLength(16);
    ada.clear();
    ada.give({ kind: "retire", id: ben.id });
    expect(ada.sent("rumours")).toHaveLength(crowd.length);
  });
});
