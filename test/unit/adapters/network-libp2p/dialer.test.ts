/**
 * Goal: a node finds all whom it seeks, sooner or later, without dialling more than it should.
 * Method: the seeker alone, with a clock that is moved by hand and a dial that a test answers.
 */
import { describe, expect, it } from "vitest";

import { createDialer } from "../../../../src/adapters/network-libp2p/dialer.ts";
import { createHostLookup } from "../../../../src/adapters/network-libp2p/host-lookup.ts";
import type { NodeId } from "../../../../src/core/ids.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSeededRandom } from "../../../doubles/seeded-random.ts";
import { ada, ben, cyd, dan } from "../../../support/values.ts";

const second = 1_000;
const minute = 60 * second;

/** A seeker whose dials reach whoever `there` says: `undefined` refuses, `silent` never answers. */
function open(self: NodeId = ben) {
  const clock = createManualClock();
  const there = new Map<string, NodeId | "silent">();
  const linked = new Set<NodeId>();
  const relayed = new Set<NodeId>();
  /** The times at which relays were tried. */
  const circuits: number[] = [];
  const dials: { readonly address: string; readonly at: number }[] = [];
  const names = new Map<string, readonly string[] | "silent">();
  const lookups: string[] = [];
  const dialer = createDialer({
    lookUp: createHostLookup(clock, (name) => {
      lookups.push(name);
      const hosts = names.get(name) ?? [];
      return hosts === "silent" ? new Promise(() => undefined) : Promise.resolve(hosts);
    }),
    clock,
    random: createSeededRandom(1),
    self,
    isLinked: (peer) => linked.has(peer),
    isRelayed: (peer) => relayed.has(peer),
    dialRelayed: async () => void circuits.push(clock.monotonic()),
    dial(address) {
      dials.push({ address, at: clock.monotonic() });
      const peer = there.get(address);
      if (peer === undefined) return Promise.reject(new Error("refused"));
      return peer === "silent" ? new Promise(() => undefined) : Promise.resolve(peer);
    },
  });
  return {
    clock,
    there,
    dials,
    dialer,
    circuits,
    names,
    lookups,
    link(peer: NodeId, isRelayed = false) {
      if (isRelayed) relayed.add(peer);
      else relayed.delete(peer);
      linked.add(peer);
      dialer.found(peer);
    },
    lose(peer: NodeId, isThere: boolean, wasDialled = false) {
      linked.delete(peer);
      relayed.delete(peer);
      dialer.lost(peer, isThere, wasDialled);
    },
  };
}

describe("who is sought", () => {
  it("is dialled at once, then less and less often, and never given up", async () => {
    const { clock, dials, dialer } = open();
    dialer.keepConnected(ada, ["a"]);
    expect(dials).toEqual([{ address: "a", at: 0 }]);
    await clock.run(60 * minute);
    const gaps = dials.slice(1).map(({ at }, index) => at - (dials[index]?.at ?? 0));
    const usual = [1, 2, 4, 8, ...gaps.slice(4).map(() => 15)];
    for (const [index, gap] of gaps.entries()) {
      expect(gap / second / (usual[index] ?? 0)).toBeGreaterThanOrEqual(0.75);
      expect(gap / second / (usual[index] ?? 0)).toBeLessThanOrEqual(1.25);
    }
    expect(gaps.length).toBeGreaterThan(180);
  });

  it("is dialled no more once there is a link, and at other addresses when it has moved", async () => {
    const { clock, there, dials, dialer, link } = open();
    there.set("a", ada);
    dialer.keepConnected(ada, ["a"]);
    await clock.run(second);
    link(ada);
    await clock.run(60 * minute);
    expect(dials).toHaveLength(1);
    dialer.keepConnected(ada, ["b"]);
    expect(dials).toHaveLength(1);
    expect(dialer.addressesOf(ada)).toEqual(["b"]);
  });

  it("is dialled again where a connection brought no link", async () => {
    const { clock, there, dials, dialer } = open();
    there.set("a", ada);
    dialer.keepConnected(ada, ["a"]);
    await clock.run(25 * second);
    expect(dials.map(({ at }) => at)).toEqual([0, 10 * second, 20 * second]);
  });

  it("is tried at the next address while the first one is silent", async () => {
    const { clock, there, dials, dialer } = open();
    there.set("a", "silent");
    there.set("b", ada);
    dialer.keepConnected(ada, ["a", "b", "c"]);
    await clock.run(second);
    expect(dials).toEqual([
      { address: "a", at: 0 },
      { address: "b", at: 250 },
    ]);
  });

  it("is not taken for another node that answers in its place", async () => {
    const { clock, there, dials, dialer } = open();
    there.set("a", cyd);
    dialer.keepConnected(ada, ["a"]);
    await clock.run(2 * second);
    expect(dials).toHaveLength(2);
  });

  it("is dialled no more once abandoned, not as a seed either", async () => {
    const { clock, there, dials, dialer, link, lose } = open();
    there.set("seed", ada);
    dialer.keepConnected(undefined, ["seed"]);
    await clock.run(0);
    link(ada);
    dialer.keepConnected(ada, ["a"]);
    dialer.abandon(ada);
    lose(ada, true);
    await clock.run(60 * minute);
    expect(dials).toHaveLength(1);
  });
});

describe("a seed", () => {
  it("is whoever answers, and is sought again when that node is lost", async () => {
    const { clock, there, dials, dialer, link, lose } = open();
    there.set("a", cyd);
    dialer.keepConnected(undefined, ["a"]);
    await clock.run(0);
    link(cyd);
    expect(dialer.addressesOf(cyd)).toEqual(["a"]);
    lose(cyd, true);
    await clock.run(0);
    expect(dials).toHaveLength(2);
  });

  it("is left to its node's own addresses where that is sought as well", async () => {
    const { clock, there, dials, dialer, link, lose } = open();
    there.set("a", cyd);
    dialer.keepConnected(undefined, ["a"]);
    await clock.run(0);
    link(cyd);
    dialer.keepConnected(cyd, ["c"]);
    there.clear();
    lose(cyd, true);
    await clock.run(2 * second);
    expect(dials.map(({ address }) => address)).toEqual(["a", "c", "c"]);
  });

  it("is given up once the member that announces its address is linked", async () => {
    const { clock, dials, dialer, link } = open();
    dialer.keepConnected(undefined, ["unroutable"]);
    await clock.run(0);
    link(cyd);
    dialer.keepConnected(cyd, ["c", "unroutable"]);
    await clock.run(60 * minute);
    expect([dials.length, dialer.seeds()]).toEqual([1, [cyd]]);
  });

  it("that never answers does not delay the redial of a member", async () => {
    const { clock, dials, dialer } = open();
    for (let seed = 0; seed < 12; seed += 1) dialer.keepConnected(undefined, [`seed-${seed}`]);
    dialer.keepConnected(ada, ["a"]);
    await clock.run(2 * second);
    expect(dials.filter(({ address }) => address === "a")).toHaveLength(2);
  });

  it("on IPv4 has a head start, and does not wait for one on IPv6", async () => {
    const { clock, there, dials, dialer } = open();
    const [ipv6, ipv4] = ["/ip6/fd00::1/tcp/1", "/ip4/10.0.0.1/tcp/1"];
    there.set(ipv6, "silent").set(ipv4, ada);
    for (const seed of [ipv6, ipv4]) dialer.keepConnected(undefined, [seed]);
    await clock.run(second);
    expect(dials).toEqual([
      { address: ipv4, at: 0 },
      { address: ipv6, at: 250 },
    ]);
  });

  it("is forgotten where it is the node itself", async () => {
    const { clock, there, dials, dialer } = open();
    there.set("a", ben);
    there.set("b", ben);
    dialer.keepConnected(undefined, ["a", "b"]);
    await clock.run(60 * minute);
    expect(dials).toHaveLength(2);
  });
});

describe("a host name", () => {
  const stored = "/ip4/10.0.0.1/tcp/9";

  it("is not looked up while the stored address works", async () => {
    const { clock, there, lookups, dialer } = open();
    there.set(stored, ada);
    dialer.keepConnected(ada, [stored], "otter");
    await clock.run(minute);
    expect(lookups).toEqual([]);
  });

  it("is asked for until it resolves, and leads to the stored port, but not to loopback", async () => {
    const { clock, dials, names, lookups, dialer } = open();
    dialer.keepConnected(ada, [stored], "otter");
    await clock.run(minute);
    expect(lookups).toHaveLength(2);
    names.set("otter", ["fd00::1", "127.0.1.1", "10.9.0.1"]);
    await clock.run(minute);
    expect([...new Set(dials.map(({ address }) => address))]).toEqual([
      stored,
      "/ip4/10.9.0.1/tcp/9",
      "/ip6/fd00::1/tcp/9",
    ]);
  });

  it("with a silent resolver holds up no dial, and is the only open lookup", async () => {
    const { clock, dials, names, lookups, dialer } = open();
    names.set("otter", "silent");
    dialer.keepConnected(ada, [stored], "otter");
    dialer.keepConnected(cyd, ["/ip4/10.0.0.3/tcp/9"], "badger");
    await clock.run(5 * minute);
    expect(dials.length).toBeGreaterThan(40);
    expect(lookups).toEqual(["otter"]);
  });
});

describe("who was lost", () => {
  it("is dialled at once by the node with the lower id, and later by the other", async () => {
    for (const [peer, dueMs] of [
      [cyd, 0],
      [ada, 10 * second],
    ] as const) {
      const { clock, dials, dialer, link, lose } = open();
      link(peer);
      dialer.keepConnected(peer, ["a"]);
      lose(peer, true);
      await clock.run(11 * second);
      expect(dials[0]).toEqual({ address: "a", at: dueMs });
    }
  });

  it("is dialled at once by the higher id if that node had opened the connection", async () => {
    const { clock, dials, dialer, link, lose } = open();
    link(ada);
    dialer.keepConnected(ada, ["a"]);
    lose(ada, true, true);
    await clock.run(second);
    expect(dials[0]).toEqual({ address: "a", at: 0 });
  });

  it("is one of many dialled slowly, and quickly once one of them is back", async () => {
    const { clock, dials, dialer, link, lose } = open();
    const many = Array.from({ length: 100 }, (_, number) => `node-${number}` as NodeId);
    for (const peer of many) {
      link(peer);
      dialer.keepConnected(peer, [peer]);
    }
    for (const peer of many) lose(peer, false);
    await clock.run(60 * minute);
    expect(dials.length / 1_200).toBeGreaterThan(0.7);
    expect(dials.length / 1_200).toBeLessThan(1.3);
    dials.length = 0;
    link(dan);
    await clock.run(second);
    expect(dials.length).toBeLessThan(3);
    link(many[0] ?? dan);
    await clock.run(20 * second);
    expect(new Set(dials.map(({ address }) => address)).size).toBe(99);
  });
});

describe("a relay", () => {
  it("is not tried while a direct dial is pending, unless the last link was relayed", async () => {
    const { clock, there, circuits, dialer, link, lose } = open();
    there.set("a", "silent");
    dialer.keepConnected(ada, ["a"]);
    await clock.run(second);
    expect(circuits).toEqual([]);
    link(ada, true);
    lose(ada, true);
    await clock.run(second);
    expect(circuits).toEqual([second]);
  });

  it("is tried for a member that has this node's own private address", async () => {
    const { clock, there, circuits, dialer } = open();
    there.set("a", ben);
    dialer.keepConnected(ada, ["a"]);
    await clock.run(minute);
    expect(circuits.length).toBeGreaterThan(3);
    expect(dialer.isMember(ada)).toBe(true);
  });

  it("does not stop direct dials, which slow down to one a minute", async () => {
    const { clock, dials, circuits, dialer, link } = open();
    link(ada, true);
    dialer.keepConnected(ada, ["a"]);
    await clock.run(60 * minute);
    expect(dials.length).toBeGreaterThan(50);
    expect(dials.length).toBeLessThan(80);
    expect(circuits).toEqual([]);
    link(ada);
    dials.length = 0;
    await clock.run(10 * minute);
    expect(dials).toEqual([]);
  });
});

it("dials two peers at a time while this node is slow", async () => {
  const { clock, there, dials, dialer, link } = open();
  clock.lagMs = () => 500;
  for (const peer of [ada, cyd, dan]) {
    there.set(peer, "silent");
    dialer.keepConnected(peer, [peer]);
  }
  await clock.run(minute);
  expect(dials).toHaveLength(2);
  link(ada);
  await clock.run(2 * second);
  expect(dials).toHaveLength(3);
});
