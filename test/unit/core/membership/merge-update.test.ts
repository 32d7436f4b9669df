/**
 * Goal: one identity is one member, through all its lives; and a life that has no right to it is
 * told to stop.
 * Method: one machine that meets others, and hears what they say of it.
 */
import { describe, expect, it } from "vitest";

import { nextTickAt } from "../../../../src/core/membership/membership.ts";
import { seenMembers } from "../../../../src/core/membership/view.ts";
import { createLoneMember, memberOf } from "../../../support/lone-member.ts";

const ben = memberOf("ben");

describe("a member that starts again", () => {
  it("stays one member, and is alive at once", () => {
    const ada = createLoneMember();
    for (let boot = 1; boot <= 20; boot += 1) {
      ada.meet({ ...ben, boot });
      expect(ada.see("ben")).toMatchObject({ status: "alive", statusSince: ada.now() });
      ada.wait(10);
      ada.give({ kind: "disconnected", peer: ben.id, isRefused: true });
      expect(ada.status("ben")).toBe("dead");
    }
    expect(seenMembers(ada.state())).toHaveLength(2);
  });

  it("is alive again after a goodbye, too", () => {
    const ada = createLoneMember();
    ada.meet(ben);
    ada.hear("ben", { kind: "rumours", rumours: [{ status: "left", member: ben }] });
    expect(ada.status("ben")).toBe("left");
    ada.meet({ ...ben, boot: 2 });
    expect(ada.status("ben")).toBe("alive");
  });

  it("never comes back once it is retired", () => {
    const ada = createLoneMember();
    ada.meet(ben);
    ada.give({ kind: "retire", id: ben.id });
    ada.clear();
    ada.meet({ ...ben, boot: 2 });
    expect(ada.status("ben")).toBe("retired");
    expect(ada.sent("hello")).toMatchObject([
      { to: "ben", message: { rumours: [{ status: "retired", member: ben }] } },
    ]);
  });
});

describe("an identity", () => {
  it.each([
    ["retired", "it was removed", { status: "retired", member: memberOf("ada") }],
    [
      "rolled-back",
      "a later start is known",
      { status: "alive", member: memberOf("ada", { boot: 2 }) },
    ],
    [
      "cloned",
      "another speaks for it",
      { status: "alive", member: memberOf("ada", { incarnation: 1 }) },
    ],
  ] as const)("is %s where %s", (reason, _why, update) => {
    const ada = createLoneMember();
    ada.meet(ben, [update]);
    expect(ada.effects.at(-1)).toEqual({ kind: "disowned", reason });
    expect(nextTickAt(ada.state())).toBeUndefined();
    ada.clear();
    ada.meet(memberOf("cyd"));
    expect(ada.effects).toEqual([]);
  });

  it("is denied to the second process that has its boot number", () => {
    const ada = createLoneMember();
    const hello = { kind: "hello", member: ben, rumours: [] } as const;
    ada.hear("ben", { ...hello, nonce: "original" });
    ada.hear("ben", { ...hello, nonce: "original" });
    expect(ada.sent("disowned")).toEqual([]);
    ada.hear("ben", { ...hello, nonce: "copy" });
    expect(ada.sent("disowned")).toEqual([
      { to: "ben", message: { kind: "disowned", nonce: "copy" } },
    ]);
  });

  it("is given up by the process that is meant, and by no other", () => {
    const ada = createLoneMember();
    ada.hear("ben", { kind: "disowned", nonce: "copy" });
    expect(ada.effects).toEqual([]);
    ada.hear("ben", { kind: "disowned", nonce: "first" });
    expect(ada.effects).toEqual([{ kind: "disowned", reason: "cloned" }]);
  });
});
