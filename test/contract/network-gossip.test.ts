/**
 * Broadcast over gossipsub, and the known traps of that library, on real sockets. A node that must
 * misbehave is a bare libp2p node, whose gossip stream the test writes to.
 *
 * @module-tag smoke
 */
import { RPC } from "@libp2p/gossipsub/message";
import type { Connection } from "@libp2p/interface";
import { afterEach, describe, expect, it, vi } from "vitest";

import { meshDegree } from "../../src/adapters/network-libp2p/gossip/topic.ts";
import { encodeEnvelope, envelopeBytesMax } from "../../src/contract/wire/envelope.ts";
import { encodeFrame } from "../../src/contract/wire/frames.ts";
import { limits } from "../../src/core/limits.ts";
import { createManualClock } from "../doubles/manual-clock.ts";
import { bareNode } from "../support/bare-node.ts";
import { eventually } from "../support/eventually.ts";
import { libp2pPeer, newIdentity } from "../support/libp2p-peers.ts";
import { numbered, sized } from "../support/peers.ts";

const ends = [];

afterEach(async () => {
  await Promise.all(ends.splice(0).map((end) => end()));
});

async function startPeer({ identity, clusterId = "test", ...deps } = {}) {
  const counts = new Map();
  const metrics = {
    count(name, [label] = [], by = 1) {
      counts.set(label ?? name, (counts.get(label ?? name) ?? 0) + by);
    },
  };
  const peer = libp2pPeer(identity ?? (await newIdentity()), { clusterId }, { metrics, ...deps });
  await peer.network.start();
  ends.push(() => peer.network.stop());
  return { ...peer, count: (name) => counts.get(name) ?? 0 };
}

async function link(one, other) {
  one.network.keepConnected(other.id, other.network.addresses());
  await eventually("they are linked", () => one.isConnected(other.id) && other.isConnected(one.id));
}

let frames = 0;

function broadcast(from, members) {
  frames += 1;
  const ids = members.map(({ id }) => id).filter((id) => id !== from.id);
  from.network.broadcast(ids, numbered(frames));
  return frames;
}

/** Broadcasts until each of the others has received a new frame by gossip. */
async function gossipReaches(from, members) {
  const others = members.filter((member) => member !== from);
  const before = others.map((member) => member.count("delivered"));
  await eventually("gossip reaches all", () => {
    broadcast(from, members);
    return others.every((member, index) => member.count("delivered") > before[index]);
  });
}

function copiesOf(peer, number) {
  return peer.messages.filter((message) => message.number === number).length;
}

/** A peer whose watchdog the test drives, and a bare node that is subscribed to it. */
async function peerWithBareNode() {
  const [low, high] = [await newIdentity(), await newIdentity()].toSorted((a, b) =>
    a.id < b.id ? -1 : 1,
  );
  const heard = [];
  let connection: Connection;
  const { node: bare } = await bareNode(high, {
    connection: (opened) => void (connection = opened),
    control: (_, stream) => stream.addEventListener("message", ({ data }) => stream.send(data)),
    gossip: { message: (_, data) => heard.push(data) < 0, dropped() {} },
  });
  const clock = createManualClock();
  const peer = await startPeer({ identity: low, clock });
  peer.network.keepConnected(high.id, bare.listening());
  const isAttached = () =>
    bare.topic.subscribers().has(low.id) && bare.topic.hasStreams(connection);
  await eventually("both have subscribed", isAttached);
  const stream = (direction) =>
    connection.streams.find(
      (each) => each.direction === direction && /meshsub/.test(each.protocol),
    );
  return {
    peer,
    bare,
    heard,
    stream,
    envelope: (frame) => encodeEnvelope({ from: high.id, shouldForward: true, frame }),
    write(data, topic = "blanket/test") {
      const rpc = RPC.encode({ subscriptions: [], messages: [{ topic, data }] });
      stream("outbound").send(Buffer.concat([varint(rpc.length), rpc]));
    },
    async runWatchdog() {
      await eventually("the streams are reset", () => {
        if (peer.count("gossip_resets_total") === 0) clock.advance(2_500);
        return peer.count("gossip_resets_total") > 0;
      });
      await eventually("the streams are gone", () => !stream("inbound") && !stream("outbound"));
      clock.advance(100);
      await eventually("both have subscribed again", isAttached);
    },
  };
}

function varint(number) {
  const bytes = [];
  for (; number >= 128; number >>>= 7) bytes.push((number & 127) | 128);
  return Uint8Array.of(...bytes, number);
}

describe("a broadcast", () => {
  it("reaches each node of a small cluster once, and is not forwarded", async () => {
    const peers = [await startPeer(), await startPeer(), await startPeer()];
    const [ada, ben, cem] = peers;
    await Promise.all([link(ada, ben), link(ada, cem), link(ben, cem)]);
    for (const peer of peers) await gossipReaches(peer, peers);
    const last = broadcast(ada, peers);
    await eventually("it has arrived", () => copiesOf(ben, last) + copiesOf(cem, last) === 2);
    await ben.network.request(cem.id, "anything else?", new AbortController().signal);
    expect([copiesOf(ben, last), copiesOf(cem, last)]).toEqual([1, 1]);
    expect(peers.map((peer) => peer.count("duplicate"))).toEqual([0, 0, 0]);
  });

  it("is forwarded to a member that the publisher has no link to", async () => {
    const peers = [await startPeer(), await startPeer(), await startPeer()];
    const [ada, ben, cem] = peers;
    await Promise.all([link(ada, ben), link(ben, cem)]);
    await gossipReaches(ada, peers);
    expect(cem.told).toContain(`message ${ada.id}`);
    expect(cem.isConnected(ada.id)).toBe(false);
  });

  it("reaches 14 nodes on one address, for a bounded number of copies", async () => {
    const peers = await Promise.all(Array.from({ length: 14 }, () => startPeer()));
    const [hub, ...others] = peers;
    // More than 11 peers on one address is where the default scores silence them.
    await Promise.all(others.map((peer) => link(peer, hub)));
    await Promise.all(others.slice(1).map((peer, index) => link(peer, others[index])));
    await gossipReaches(hub, peers);
    await eventually("the hub's mesh is pruned", async () => {
      const before = hub.count("gossip_copies_published_total");
      broadcast(hub, peers);
      await new Promise(setImmediate);
      return hub.count("gossip_copies_published_total") - before <= meshDegree.max;
    });
    const last = broadcast(hub, peers);
    await eventually("all have it", () => others.every((peer) => copiesOf(peer, last) > 0));
    expect(others.map((peer) => copiesOf(peer, last))).toEqual(others.map(() => 1));
  });

  it("goes on the control stream to a member that has not subscribed", async () => {
    const [ada, ben] = [await startPeer(), await startPeer({ clusterId: "other" })];
    await link(ada, ben);
    const number = broadcast(ada, [ben]);
    await eventually("it has arrived", () => copiesOf(ben, number) === 1);
    expect(ben.count("delivered")).toBe(0);
  });

  it("works between two nodes that dialled each other at once", async () => {
    for (let round = 0; round < 3; round += 1) {
      const peers = [await startPeer(), await startPeer()];
      await Promise.all([link(peers[0], peers[1]), link(peers[1], peers[0])]);
      for (const peer of peers) await gossipReaches(peer, peers);
      expect(peers.map((peer) => peer.count("gossip_resets_total"))).toEqual([0, 0]);
    }
  });

  it("is not hashed with WebCrypto, and arrives although its publisher stops at once", async () => {
    const [ada, ben] = [await startPeer(), await startPeer()];
    await link(ada, ben);
    await gossipReaches(ada, [ben]);
    const digest = vi.spyOn(crypto.subtle, "digest");
    const last = broadcast(ada, [ben]);
    await ada.network.stop();
    await eventually("it has arrived", () => copiesOf(ben, last) === 1);
    expect(digest).not.toHaveBeenCalled();
  });
});

it("oversized, malformed, repeated and foreign messages are counted and silence nobody", async () => {
  const { peer, write, envelope } = await peerWithBareNode();
  const first = envelope(encodeFrame(numbered(1)));
  write(first);
  write(first);
  write(new Uint8Array(envelopeBytesMax + 1));
  write(Buffer.from("no envelope"));
  write(envelope(Buffer.from("no frame")));
  write(envelope(encodeFrame({ kind: "question", call: 1, question: { kind: "fetch", ids: [] } })));
  write(envelope(encodeFrame(numbered(7))), "blanket/other");
  write(envelope(encodeFrame(numbered(2))));
  await eventually(
    "the last one arrives",
    () => peer.messages.length > 1 && peer.count("duplicate") > 0,
  );
  expect(peer.messages).toEqual([numbered(1), numbered(2)]);
  expect(["duplicate", "oversized", "malformed", "foreign"].map(peer.count)).toEqual([1, 1, 3, 1]);
});

describe("the watchdog reopens gossip without dropping the link", () => {
  it.each([
    ["the outbound stream is reset", ({ stream }) => stream("inbound").abort(new Error("test"))],
    ["the inbound stream is reset", ({ stream }) => stream("outbound").abort(new Error("test"))],
    [
      "a message is too large even to read",
      ({ stream }) => stream("outbound").send(varint(limits.gossipUnsentBytesMax + 1)),
    ],
    [
      "a peer stops reading, so that the send buffer fills",
      async ({ stream, peer, bare }) => {
        const paused = stream("inbound");
        paused.pause();
        const message = sized(100_000);
        for (let number = 1; paused.status === "open"; number += 1) {
          expect(number * 100_000).toBeLessThan(2 * limits.gossipUnsentBytesMax);
          peer.network.broadcast([], { ...message, number });
          await new Promise(setImmediate);
        }
        expect(peer.isConnected(bare.id)).toBe(true);
      },
    ],
  ])("after %s", async (_, breakIt) => {
    const pair = await peerWithBareNode();
    const { peer, bare, heard, write, envelope } = pair;
    await eventually("gossip works", () => broadcast(peer, [bare]) && heard.length > 0);
    await breakIt(pair);
    await pair.runWatchdog();
    heard.length = 0;
    await eventually("it is heard again", () => broadcast(peer, [bare]) && heard.length > 0);
    write(envelope(encodeFrame(numbered(0))));
    await eventually("it hears again", () => copiesOf(peer, 0) === 1);
    expect(peer.told.filter((line) => !line.startsWith("message"))).toEqual([
      `connected ${bare.id}`,
    ]);
  });
});
