/**
 * Goal: a suspicion ends in death only when its subject had time to refute it, and the sooner the
 * more nodes have it.
 * Method: one machine that hears ben through others, so that it has no doubt of its own; it is told
 * of those that others have, and its clock tells how long ben lives.
 */
import { describe, expect, it } from "vitest";

import type { NodeId } from "../../../../src/core/ids.ts";
import type { MemberStatus } from "../../../../src/core/membership/member.ts";
import { createLoneMember, memberOf, type LoneMember } from "../../../support/lone-member.ts";
import { aliveIds } from "../../../support/membership-sim/alive-ids.ts";

const ben = memberOf("ben");

/** Ada in a cluster of that size. */
function amongOthers(size: number): LoneMember {
  const ada = createLoneMember();
  ada.meet(ben);
  for (let index = 2; index < size; index += 1) ada.meet(memberOf(`n${index}`));
  ada.clear();
  return ada;
}

function say(ada: LoneMember, status: MemberStatus, by?: string): void {
  const author = by === undefined ? {} : { by: [by as NodeId] };
  ada.hear("n2", { kind: "rumours", rumours: [{ status, member: ben, ...author }] });
}

/** All answer but ben, whom the others say they hear. */
function wait(ada: LoneMember, ms: number): void {
  ada.wait(ms, ({ to, message }) => {
    if (message.kind === "ping-for") ada.hear(to, { ...message, kind: "heard" });
    if (message.kind !== "ping" || to === ben.id) return;
    ada.hear(to, { kind: "pong", number: message.number, rumours: [] });
  });
}

/** Milliseconds that ben lives once these suspect him, to the tenth of a second. */
function lifeOf(size: number, ...doubters: readonly string[]): number {
  const ada = amongOthers(size);
  for (const name of doubters) say(ada, "suspect", name);
  const from = ada.now();
  while (ada.status("ben") === "suspect") wait(ada, 100);
  return ada.now() - from;
}

describe("a suspicion", () => {
  it("lasts 24 s where nobody confirms it, and 4 s where two others do", () => {
    expect(lifeOf(10, "n3")).toBe(24_000);
    expect(lifeOf(10, "n3", "n3", "n3")).toBe(24_000);
    expect(lifeOf(10, "n3", "n4", "n5")).toBe(4_000);
    const once = lifeOf(10, "n3", "n4");
    expect(once).toBeGreaterThan(4_000);
    expect(once).toBeLessThan(24_000);
  });

  it("lasts longer in a large cluster, with the logarithm of its size", () => {
    expect(lifeOf(100, "n3", "n4", "n5")).toBe(8_000);
  });

  it("does not wait for confirmations that nobody could give", () => {
    expect(lifeOf(3, "n2", "n1")).toBe(4_000);
    const ada = amongOthers(2);
    ada.wait(5_900);
    expect(ada.status("ben")).toBe("suspect");
    ada.wait(100);
    expect(ada.status("ben")).toBe("dead");
  });

  it("leaves its subject alive for everybody until it ends", () => {
    const ada = amongOthers(5);
    const { statusSince } = ada.see("ben") ?? {};
    wait(ada, 100);
    say(ada, "suspect", "n3");
    expect(ada.see("ben")).toMatchObject({ status: "suspect", statusSince });
    expect(aliveIds(ada.state())).toContain("ben");
  });

  it("is over when its subject refutes it, however late others repeat it", () => {
    const ada = amongOthers(5);
    const { statusSince } = ada.see("ben") ?? {};
    wait(ada, 100);
    say(ada, "suspect", "n3");
    const refuted = { ...ben, incarnation: 1 };
    ada.hear("ben", { kind: "rumours", rumours: [{ status: "alive", member: refuted }] });
    say(ada, "suspect", "n4");
    say(ada, "dead");
    expect(ada.see("ben")).toMatchObject({ status: "alive", statusSince });
  });

  it("makes the node ping its subject next, to confirm it or to tell of it", () => {
    const ada = amongOthers(12);
    say(ada, "suspect", "n3");
    wait(ada, 1_000);
    const [ping, ...others] = ada.sent("ping");
    expect([ping?.to, others]).toEqual(["ben", []]);
    expect(ping?.message.rumours[0]).toMatchObject({ status: "suspect", member: ben });
  });

  it("is refuted by the node that it is about, before all others", () => {
    const ada = amongOthers(4);
    const member = memberOf("ada");
    const update = { status: "suspect", member, by: ["n3" as NodeId] } as const;
    ada.hear("n2", { kind: "rumours", rumours: [update] });
    const refuted = { status: "alive", member: { ...member, incarnation: 1 } };
    expect(ada.sent("rumours")).toEqual(
      ["ben", "n2", "n3"].map((to) => ({ to, message: { kind: "rumours", rumours: [refuted] } })),
    );
  });
});

describe("a death", () => {
  it("is certain where the address refuses connections, and told to all", () => {
    const ada = amongOthers(4);
    ada.give({ kind: "disconnected", peer: ben.id, isRefused: true });
    expect(ada.status("ben")).toBe("dead");
    expect(ada.sent("rumours")).toEqual(
      ["n2", "n3"].map((to) => ({
        to,
        message: { kind: "rumours", rumours: [{ status: "dead", member: ben }] },
      })),
    );
  });

  it("is not that of the next life, which others know already", () => {
    const ada = amongOthers(4);
    const risen = { ...ben, boot: 2 };
    ada.hear("n2", { kind: "rumours", rumours: [{ status: "alive", member: risen }] });
    ada.give({ kind: "disconnected", peer: ben.id, isRefused: true });
    expect(ada.status("ben")).toBe("alive");
  });

  it("is believed at once where it is proven", () => {
    const ada = amongOthers(4);
    say(ada, "dead");
    expect(ada.status("ben")).toBe("dead");
  });

  it("is one more suspicion where a node says so that was cut off", () => {
    const ada = amongOthers(4);
    say(ada, "dead", "n3");
    expect(ada.status("ben")).toBe("suspect");
  });
});
