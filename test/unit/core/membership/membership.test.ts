/**
 * Goal: what a node does as members come, change and go: whom it dials, what it tells, and what its
 * address book is for.
 * Method: one machine; what it wants done is read as a list.
 */
import { describe, expect, it } from "vitest";

import type { NodeId } from "../../../../src/core/ids.ts";
import { createLoneMember, memberOf, type LoneMember } from "../../../support/lone-member.ts";
import { aliveIds } from "../../../support/membership-sim/alive-ids.ts";

const minute = 60_000;
const ben = memberOf("ben");
const cyd = memberOf("cyd");
const {
  id: _id,
  boot: _boot,
  incarnation: _incarnation,
  version: _version,
  ...facts
} = memberOf("ada");

/** Whom it dials, and whom no more. */
function connections(ada: LoneMember): readonly unknown[] {
  return ada.effects.filter(({ kind }) => kind === "seek" || kind === "abandon");
}

function tell(ada: LoneMember, status: "alive" | "left", member = cyd): void {
  ada.hear("ben", { kind: "rumours", rumours: [{ status, member }] });
}

/** Answers each ping. */
function pong(ada: LoneMember): Parameters<LoneMember["wait"]>[1] {
  return ({ to, message }) => {
    if (message.kind === "ping") ada.hear(to, { ...message, kind: "pong", rumours: [] });
  };
}

describe("a new stream", () => {
  it("is greeted with all that the node knows", () => {
    const ada = createLoneMember();
    ada.meet(ben);
    ada.clear();
    ada.give({ kind: "connected", peer: cyd.id });
    expect(ada.effects).toEqual([
      {
        kind: "send",
        to: "cyd",
        message: {
          kind: "hello",
          nonce: "first",
          member: memberOf("ada"),
          rumours: [{ status: "alive", member: ben }],
        },
      },
    ]);
  });
});

describe("a member", () => {
  it("is dialled as soon as anybody tells of it, and anew when its addresses change", () => {
    const ada = createLoneMember();
    ada.meet(ben, [{ status: "alive", member: cyd }]);
    expect(connections(ada)).toEqual([
      { kind: "seek", id: "ben", addresses: ben.addresses },
      { kind: "seek", id: "cyd", addresses: cyd.addresses },
    ]);
    ada.clear();
    tell(ada, "alive", { ...cyd, incarnation: 1, cordoned: true });
    expect(ada.effects).toEqual([{ kind: "changed", id: "cyd" }]);
    const addresses = ["/ip4/10.0.0.9/tcp/8774"];
    tell(ada, "alive", { ...cyd, incarnation: 2, addresses });
    expect(connections(ada)).toEqual([{ kind: "seek", id: "cyd", addresses }]);
  });

  it("is dialled no more once it has left, until it is back", () => {
    const ada = createLoneMember();
    ada.meet(ben, [{ status: "alive", member: cyd }]);
    ada.clear();
    tell(ada, "left");
    expect(connections(ada)).toEqual([{ kind: "abandon", id: "cyd" }]);
    ada.clear();
    tell(ada, "alive", { ...cyd, boot: 2 });
    expect(connections(ada)).toEqual([{ kind: "seek", id: "cyd", addresses: cyd.addresses }]);
  });

  it("is dialled again when the last peer is lost, and for ten minutes beside other peers", () => {
    const ada = createLoneMember();
    ada.meet(ben, [{ status: "alive", member: cyd }]);
    ada.meet(cyd);
    tell(ada, "left");
    ada.clear();
    ada.give({ kind: "disconnected", peer: cyd.id, isRefused: false });
    expect(connections(ada)).toEqual([]);
    ada.give({ kind: "disconnected", peer: ben.id, isRefused: true });
    expect(connections(ada)).toEqual([{ kind: "seek", id: "cyd", addresses: cyd.addresses }]);
    ada.meet({ ...ben, boot: 2 });
    ada.clear();
    ada.wait(9 * minute, pong(ada));
    expect(connections(ada)).toEqual([]);
    ada.wait(2 * minute, pong(ada));
    expect(connections(ada)).toEqual([{ kind: "abandon", id: "cyd" }]);
  });

  it("is dialled briefly every few minutes after it has left, unless it is temporary or removed", () => {
    const ada = createLoneMember();
    ada.meet(ben, [
      { status: "left", member: cyd },
      { status: "left", member: { ...memberOf("spot"), temporary: {} } },
      { status: "retired", member: memberOf("dan") },
    ]);
    ada.clear();
    ada.wait(5 * minute, pong(ada));
    const ofKind = (wanted: string) => ada.effects.filter(({ kind }) => kind === wanted);
    expect(ofKind("seek")).toMatchObject([{ id: "cyd" }, { id: "cyd" }]);
    expect(connections(ada).slice(-2)).toContainEqual({ kind: "abandon", id: "cyd" });
    // A change would be written to the disk.
    expect(ofKind("changed")).toEqual([]);
  });

  it("is told that it is retired before its stream is closed", () => {
    const ada = createLoneMember();
    ada.meet(ben);
    ada.clear();
    ada.give({ kind: "retire", id: ben.id });
    expect(ada.effects).toEqual([
      {
        kind: "send",
        to: "ben",
        message: { kind: "rumours", rumours: [{ status: "retired", member: ben }] },
      },
      { kind: "changed", id: "ben" },
      { kind: "abandon", id: "ben" },
    ]);
  });
});

describe("a node that nobody knows", () => {
  it("is retired all the same, and all are told", () => {
    const ada = createLoneMember();
    ada.meet(ben);
    ada.give({ kind: "retire", id: "12D3KooWstranger" as NodeId });
    expect(ada.status("12D3KooWstranger")).toBe("retired");
    expect(ada.effects).toContainEqual(
      expect.objectContaining({
        to: "ben",
        message: expect.objectContaining({
          rumours: [expect.objectContaining({ status: "retired" })],
        }),
      }),
    );
  });
});

describe("a node", () => {
  it("tells all what is new about it, and only that", () => {
    const ada = createLoneMember();
    ada.meet(ben);
    ada.clear();
    ada.give({ kind: "describe", facts });
    expect(ada.effects).toEqual([]);
    ada.give({ kind: "describe", facts: { ...facts, cordoned: true } });
    const member = memberOf("ada", { incarnation: 1, cordoned: true });
    expect(ada.effects).toEqual([
      {
        kind: "send",
        to: "ben",
        message: { kind: "rumours", rumours: [{ status: "alive", member }] },
      },
      { kind: "changed", id: "ada" },
    ]);
  });

  it("says goodbye, and nothing after it", () => {
    const ada = createLoneMember();
    ada.meet(ben);
    ada.clear();
    ada.give({ kind: "leave" });
    expect(ada.sent("rumours")).toMatchObject([
      { to: "ben", message: { rumours: [{ status: "left" }] } },
    ]);
    ada.clear();
    ada.wait(60_000);
    ada.hear("ben", { kind: "ping", number: 1, rumours: [] });
    expect(ada.effects).toEqual([]);
  });

  it("may be told to retire itself", () => {
    const ada = createLoneMember();
    ada.meet(ben);
    ada.clear();
    ada.give({ kind: "retire", id: "ada" as NodeId });
    expect(ada.sent("rumours")).toMatchObject([
      { to: "ben", message: { rumours: [{ status: "retired" }] } },
    ]);
    expect(ada.effects.at(-1)).toEqual({ kind: "disowned", reason: "retired" });
  });
});

describe("the address book", () => {
  const dan = memberOf("dan");

  function restored(): LoneMember {
    const ada = createLoneMember();
    ada.give({
      kind: "restore",
      rumours: [
        { status: "alive", member: memberOf("ada") },
        { status: "alive", member: ben },
        { status: "left", member: cyd },
        { status: "retired", member: dan },
      ],
    });
    return ada;
  }

  it("says whom to dial, also those who left, but none of the retired", () => {
    expect(restored().effects).toEqual([
      { kind: "seek", id: "ben", addresses: ben.addresses },
      { kind: "seek", id: "cyd", addresses: cyd.addresses },
    ]);
  });

  it("has those who left dialled for ten minutes", () => {
    const ada = restored();
    ada.meet({ ...ben, boot: 2 });
    ada.clear();
    ada.wait(9 * minute, pong(ada));
    expect(connections(ada)).toEqual([]);
    ada.wait(2 * minute, pong(ada));
    expect(connections(ada)).toEqual([{ kind: "abandon", id: "cyd" }]);
  });

  it("has them dialled for as long as nobody was met", () => {
    const ada = restored();
    ada.clear();
    ada.wait(20 * minute);
    expect(connections(ada)).toEqual([]);
    ada.meet({ ...ben, boot: 2 });
    ada.wait(1_000, pong(ada));
    expect(connections(ada)).toContainEqual({ kind: "abandon", id: "cyd" });
  });

  it("holds nobody for alive, and spreads no rumours of death", () => {
    const ada = restored();
    expect(aliveIds(ada.state())).toEqual(["ada"]);
    expect(["ben", "cyd", "dan"].map((name) => ada.status(name))).toEqual([
      "dead",
      "left",
      "retired",
    ]);
    ada.give({ kind: "connected", peer: "eve" as NodeId });
    expect(ada.sent("hello")[0]?.message.rumours.map(({ member }) => member.id)).toEqual([
      "cyd",
      "dan",
    ]);
  });

  it("is no reason to doubt a member of whom others hear", () => {
    const ada = restored();
    ada.meet(cyd, [{ status: "alive", member: ben }]);
    expect(ada.status("ben")).toBe("alive");
  });

  it("tells of a death once a restarted cluster had time to find itself", () => {
    const ada = restored();
    const { statusSince } = ada.see("ben") ?? {};
    ada.meet({ ...cyd, boot: 2 });
    ada.clear();
    ada.wait(30_000, pong(ada));
    expect(ada.sent("rumours")).toMatchObject([
      { to: "cyd", message: { rumours: [{ status: "dead", member: ben, by: ["ada"] }] } },
    ]);
    expect(ada.see("ben")).toMatchObject({ status: "dead", statusSince });
  });
});
