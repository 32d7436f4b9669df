/**
 * Goal: one ping a second finds who is not there, and streams that lead nowhere are given up.
 * Method: one machine; the test plays its peers and lets time pass.
 */
import { describe, expect, it } from "vitest";

import type { NodeId } from "../../../../src/core/ids.ts";
import { nextTickAt } from "../../../../src/core/membership/membership.ts";
import { createLoneMember, memberOf, type LoneMember } from "../../../support/lone-member.ts";

const names = ["ben", "cyd", "dan", "eve", "fay"];

function inMesh(size = names.length): LoneMember {
  const ada = createLoneMember();
  for (const name of names.slice(0, size)) ada.meet(memberOf(name));
  ada.clear();
  return ada;
}

/** Lets time pass while all answer pings but these. */
function waitWithout(ada: LoneMember, silent: readonly string[], ms: number): void {
  ada.wait(ms, ({ to, message }) => {
    if (message.kind !== "ping" || silent.includes(to)) return;
    ada.hear(to, { kind: "pong", number: message.number, rumours: [] });
  });
}

describe("pings", () => {
  it("go to one member a second, and to each once in a round", () => {
    const ada = inMesh();
    for (let round = 0; round < 3; round += 1) {
      ada.clear();
      waitWithout(ada, [], 5_000);
      expect(
        ada
          .sent("ping")
          .map(({ to }) => to)
          .toSorted(),
      ).toEqual(names);
    }
  });

  it("go to newcomers in the round that is under way", () => {
    const ada = inMesh();
    waitWithout(ada, [], 1_000);
    ada.meet(memberOf("gus"));
    ada.meet(memberOf("hal"));
    ada.clear();
    waitWithout(ada, [], 6_000);
    const pinged = ada.sent("ping").map(({ to }) => to);
    expect(pinged).toEqual(expect.arrayContaining(["gus", "hal"]));
  });

  it("leave a node asleep for the rest of the second once they are answered", () => {
    const ada = inMesh();
    waitWithout(ada, [], 1_000);
    expect(nextTickAt(ada.state())).toBe(ada.now() + 1_000);
  });

  it("describe a member only while there is news of it", () => {
    const ada = inMesh(2);
    const toldBen = (): readonly string[] => {
      ada.clear();
      waitWithout(ada, [], 60_000);
      const pings = ada.sent("ping").filter(({ to }) => to === "ben");
      return pings.flatMap(({ message }) => message.rumours.map(({ member }) => member.id));
    };
    expect(new Set(toldBen())).toEqual(new Set(["ben", "cyd"]));
    expect(toldBen()).toEqual([]);
    const member = { ...memberOf("cyd"), incarnation: 7 };
    ada.hear("cyd", { kind: "rumours", rumours: [{ status: "alive", member }] });
    expect(new Set(toldBen())).toEqual(new Set(["cyd"]));
  });

  it("measure how long an answer takes", () => {
    const ada = inMesh(1);
    ada.wait(1_000);
    const [ping] = ada.sent("ping");
    ada.wait(30);
    ada.hear("ben", { kind: "pong", number: ping?.message.number ?? -1, rumours: [] });
    expect(ada.see("ben")).toMatchObject({ rttMs: 30, lastHeardAt: ada.now(), isConnected: true });
  });

  it("are answered with their number", () => {
    const ada = inMesh(1);
    ada.hear("ben", { kind: "ping", number: 42, rumours: [] });
    expect(ada.sent("pong")).toMatchObject([{ to: "ben", message: { number: 42 } }]);
  });
});

describe("a member that does not answer", () => {
  it("is looked for by three others after 500 ms, and suspected after a second", () => {
    const ada = inMesh();
    ada.wait(1_000);
    const target = ada.sent("ping")[0]?.to ?? "";
    ada.wait(499);
    expect(ada.sent("ping-for")).toEqual([]);
    ada.wait(1);
    const asked = ada.sent("ping-for");
    expect(new Set(asked.map(({ to }) => to)).size).toBe(3);
    expect(asked.every(({ to, message }) => to !== target && message.target === target)).toBe(true);
    expect(ada.status(target)).toBe("alive");
    ada.wait(500);
    expect(ada.status(target)).toBe("suspect");
  });

  it("is not suspected where one of the others hears it", () => {
    const ada = inMesh();
    ada.wait(1_500);
    const [asked] = ada.sent("ping-for");
    const { number = 0, target = "" as NodeId } = asked?.message ?? {};
    ada.hear(asked?.to ?? "", { kind: "heard", number, target });
    ada.wait(500);
    expect(ada.status(target)).toBe("alive");
  });

  it("is not suspected where it says anything else", () => {
    const ada = inMesh(1);
    ada.wait(1_900);
    ada.hear("ben", { kind: "rumours", rumours: [] });
    ada.wait(100);
    expect(ada.status("ben")).toBe("alive");
  });

  it.each(names)(
    "is looked for next, and by others at once, where its stream is lost: %s",
    (name) => {
      const ada = inMesh();
      ada.give({ kind: "disconnected", peer: name as NodeId, isRefused: false });
      ada.wait(1_000);
      expect(ada.sent("ping")).toEqual([]);
      expect(ada.sent("ping-for").map(({ message }) => message.target)).toEqual([name, name, name]);
    },
  );

  it("has its stream closed and asked for anew after the second time in a row", () => {
    const ada = inMesh(1);
    ada.wait(2_000);
    expect(ada.effects.filter(({ kind }) => kind === "abandon")).toEqual([]);
    ada.wait(2_000);
    expect(ada.effects.filter(({ kind }) => kind === "abandon" || kind === "seek")).toEqual([
      { kind: "abandon", id: "ben" },
      { kind: "seek", id: "ben", addresses: ["/dns4/ben/tcp/8774"] },
    ]);
  });
});

describe("a dead member whose stream is open", () => {
  function withDeadBen(): LoneMember {
    const ada = inMesh(1);
    ada.hear("ben", { kind: "rumours", rumours: [{ status: "dead", member: memberOf("ben") }] });
    ada.clear();
    return ada;
  }

  it("is told so again and again, until it refutes it", () => {
    const ada = withDeadBen();
    waitWithout(ada, [], 20_000);
    const told = ada.sent("ping").map(({ message }) => message.rumours[0]);
    expect(told).toEqual(told.map(() => ({ status: "dead", member: memberOf("ben") })));
    expect(told).toHaveLength(20);
  });

  it("loses the stream with the first ping that it does not answer", () => {
    const ada = withDeadBen();
    ada.wait(2_000);
    expect(ada.effects).toContainEqual({ kind: "abandon", id: "ben" });
  });
});

describe("a ping for another node", () => {
  const ask = { kind: "ping-for", number: 9, target: "cyd" as NodeId } as const;

  it("is passed on, and so is the answer", () => {
    const ada = inMesh(2);
    ada.hear("ben", ask);
    expect(ada.sent("ping").map(({ to }) => to)).toEqual(["cyd"]);
    ada.hear("cyd", { kind: "pong", number: 0, rumours: [] });
    expect(ada.sent("heard")).toEqual([{ to: "ben", message: { ...ask, kind: "heard" } }]);
    ada.wait(900);
    expect(ada.sent("unheard")).toEqual([]);
  });

  it("is reported in vain after 400 ms, or at once without a stream", () => {
    const ada = inMesh(2);
    ada.hear("ben", ask);
    ada.wait(400);
    expect(ada.sent("unheard")).toEqual([{ to: "ben", message: { ...ask, kind: "unheard" } }]);
    ada.clear();
    ada.hear("ben", { ...ask, target: "gus" as NodeId });
    expect(ada.sent("unheard")).toHaveLength(1);
  });
});

describe("a node that may be at fault itself", () => {
  it("gives others more time once neither they nor its helpers answer", () => {
    const ada = inMesh();
    waitWithout(ada, names, 2_000);
    ada.clear();
    ada.wait(900);
    expect(ada.sent("ping-for")).toEqual([]);
    ada.wait(100);
    expect(ada.sent("ping-for")).not.toEqual([]);
  });

  it("trusts itself where a helper answers that it hears nothing either", () => {
    const ada = inMesh();
    ada.wait(1_500);
    const [asked] = ada.sent("ping-for");
    if (asked !== undefined) ada.hear(asked.to, { ...asked.message, kind: "unheard" });
    ada.wait(500);
    expect(nextTickAt(ada.state())).toBe(ada.now() + 500);
  });

  it("suspects everybody at once when it hears nobody for several seconds", () => {
    const ada = inMesh();
    ada.wait(7_000);
    expect(names.map((name) => ada.status(name))).toEqual(names.map(() => "suspect"));
  });

  it("blames nobody for the time that it was held up", () => {
    const ada = inMesh();
    waitWithout(ada, ["ben"], 5_000);
    const before = ada.state();
    expect(ada.status("ben")).toBe("suspect");
    ada.stall(60_000);
    ada.give({ kind: "tick" });
    expect(ada.status("ben")).toBe("suspect");
    expect(names.filter((name) => ada.status(name) === "alive")).toHaveLength(4);
    expect(before).not.toBe(ada.state());
  });
});
