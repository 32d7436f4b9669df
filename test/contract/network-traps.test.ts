/**
 * Goal: what libp2p is known to do to those who use it as it comes does not happen here.
 * Method: one test a trap, on real sockets of loopback. Where a node must misbehave, it is a bare
 * libp2p node under the adapter's own settings; where hours must pass, the clock is moved by hand.
 *
 * @module-tag smoke
 */
import { once } from "node:events";
import { type AddressInfo, createServer, Socket } from "node:net";

import type { Connection } from "@libp2p/interface";
import { afterEach, describe, expect, it, vi } from "vitest";

import { pack } from "../../src/contract/records/message-pack.ts";
import { encodeFrame } from "../../src/contract/wire/frames.ts";
import { frameHeader } from "../../src/contract/wire/framing.ts";
import type { NodeId } from "../../src/core/ids.ts";
import { limits } from "../../src/core/limits.ts";
import type { Clock } from "../../src/ports/clock.ts";
import { createManualClock } from "../doubles/manual-clock.ts";
import { createSilentLog } from "../doubles/silent-log.ts";
import { createAgingClock } from "../support/aging-clock.ts";
import { bareNode } from "../support/bare-node.ts";
import { eventually } from "../support/eventually.ts";
import { libp2pPeer, newIdentity, type TestIdentity } from "../support/libp2p-peers.ts";
import { endlessly, numbered, sized, type TestPeer } from "../support/peers.ts";

const ends: (() => unknown)[] = [];

afterEach(async () => {
  for (const end of ends.splice(0)) await end();
});

async function started(peer: TestPeer): Promise<TestPeer> {
  await peer.network.start();
  ends.push(() => peer.network.stop());
  return peer;
}

/** The one with the lower id, which opens the control stream, comes first. */
async function identities(): Promise<readonly [TestIdentity, TestIdentity]> {
  const [one, other] = [await newIdentity(), await newIdentity()];
  return one.id < other.id ? [one, other] : [other, one];
}

/** A peer that is linked with a bare node, which has the higher id. */
async function linkedWithBare(clock?: Clock) {
  const [low, high] = await identities();
  const bare = await bareNode(high);
  const log = createSilentLog();
  const peer = await started(libp2pPeer(low, {}, clock === undefined ? { log } : { log, clock }));
  peer.network.keepConnected(high.id, bare.node.listening());
  await eventually("the link is there", () => peer.isConnected(high.id));
  return { peer, bare, log, other: high.id };
}

/** Takes connections and says nothing. */
async function silentServer(): Promise<{ readonly port: number; readonly sockets: Socket[] }> {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket.on("error", () => undefined).resume());
  });
  server.listen(0, "0.0.0.0");
  await once(server, "listening");
  ends.push(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return { port: (server.address() as AddressInfo).port, sockets };
}

function openSockets(): number {
  return process.getActiveResourcesInfo().filter((each) => each === "TCPSocketWrap").length;
}

describe("two nodes", () => {
  it("that dial each other at once keep one connection", async () => {
    for (let round = 0; round < 5; round += 1) {
      const before = openSockets();
      const [ada, ben] = [
        await started(libp2pPeer(await newIdentity())),
        await started(libp2pPeer(await newIdentity())),
      ];
      ada.network.keepConnected(ben.id, ben.network.addresses());
      ben.network.keepConnected(ada.id, ada.network.addresses());
      await eventually("one connection is left", () => {
        const isLinked = ada.isConnected(ben.id) && ben.isConnected(ada.id);
        return isLinked && openSockets() - before === 2;
      });
      expect([ada.told, ben.told]).toEqual([[`connected ${ben.id}`], [`connected ${ada.id}`]]);
    }
  });

  it("with different secrets never get a link, which is said once", async () => {
    const log = createSilentLog();
    const ada = await started(libp2pPeer(await newIdentity(), {}, { log }));
    const secret = new Uint8Array(32).fill(8);
    const eve = await started(libp2pPeer(await newIdentity(), { secret }));
    eve.network.keepConnected(undefined, ada.network.addresses());
    await eventually("it has tried again", () => ada.network.status().refusedHandshakes >= 2);
    expect(eve.network.status().refusedHandshakes).toBeGreaterThanOrEqual(2);
    expect([...ada.told, ...eve.told]).toEqual([]);
    expect(log.entries.filter(({ level }) => level === "warn")).toHaveLength(1);
  });

  it.each(["lower", "higher"])(
    "link anew though the one with the %s id holds on to a connection that is dead",
    async (holder) => {
      const [low, high] = await identities();
      const [kept, lost] = holder === "lower" ? [low, high] : [high, low];
      // Where time stands still, a node does not find out by itself that the other one is silent.
      const deps = holder === "higher" ? { clock: createManualClock() } : {};
      const ada = await started(libp2pPeer(kept, {}, deps));
      // The first life of the other node says nothing any more, but its connection stays open.
      const { node } = await bareNode(lost, {
        connection(connection) {
          if (holder === "higher") void node.openControl(connection);
        },
      });
      await node.dial(ada.network.addresses()[0] ?? "", new AbortController().signal);
      await eventually("it has come", () => ada.isConnected(lost.id));
      const second = await started(libp2pPeer(lost));
      second.network.keepConnected(kept.id, ada.network.addresses());
      await eventually("its next life has come", () => second.isConnected(kept.id));
      second.network.send(kept.id, numbered(1));
      await eventually("it is heard", () => ada.messages.length === 1);
      expect(ada.told).toEqual([
        `connected ${lost.id}`,
        `disconnected ${lost.id}`,
        `connected ${lost.id}`,
        `message ${lost.id}`,
      ]);
    },
  );
});

it("a node that comes back by two addresses at once is linked once", async () => {
  const [low, high] = await identities();
  const ada = await started(libp2pPeer(low, { listen: ["/ip4/0.0.0.0/tcp/0"] }));
  const port = ada.network.addresses()[0]?.split("/").at(-1);
  const places = [`/ip4/127.0.0.1/tcp/${port}`, `/ip4/127.0.0.2/tcp/${port}`] as const;
  // Its first life says nothing any more, but its connection stays open.
  const first = await bareNode(high);
  await first.node.dial(places[0], new AbortController().signal);
  await eventually("it has come", () => ada.isConnected(high.id));
  const before = openSockets();
  const second = await started(libp2pPeer(high));
  for (const place of places) second.network.keepConnected(undefined, [place]);
  await eventually("it has come again", () => second.isConnected(low.id));
  await eventually("one connection is left", () => openSockets() === before);
  expect(second.told).toEqual([`connected ${low.id}`]);
});

it("a dial that had to wait for others does not replace the link that came meanwhile", async () => {
  const { clock, age } = createAgingClock();
  const ada = await started(libp2pPeer(await newIdentity(), {}, { clock }));
  const ben = await started(libp2pPeer(await newIdentity(), {}, { clock }));
  const silent = await silentServer();
  for (let number = 1; number <= 16; number += 1) {
    ada.network.keepConnected(`gone-${number}` as NodeId, [
      `/ip4/127.0.0.${number}/tcp/${silent.port}`,
    ]);
  }
  await eventually("all of them are dialled", () => silent.sockets.length === 16);
  ada.network.keepConnected(undefined, ben.network.addresses());
  ben.network.keepConnected(ada.id, ada.network.addresses());
  await eventually("the link is there", () => ada.isConnected(ben.id));
  age();
  for (const socket of silent.sockets) socket.destroy();
  await eventually("it was dialled", () => ada.network.status().seeds.includes(ben.id));
  await ada.network.request(ben.id, "are you there?", new AbortController().signal);
  expect([ada.told, ben.told]).toEqual([[`connected ${ben.id}`], [`connected ${ada.id}`]]);
});

it("a dozen nodes on one machine that come at once get in at the first attempt", async () => {
  // Time stands still, also for libp2p: no handshake times out, and nobody dials twice.
  const timeout = vi.spyOn(AbortSignal, "timeout");
  timeout.mockImplementation(() => new AbortController().signal);
  ends.push(() => timeout.mockRestore());
  const start = async () =>
    started(libp2pPeer(await newIdentity(), {}, { clock: createManualClock() }));
  const hub = await start();
  const others = await Promise.all(Array.from({ length: 12 }, start));
  for (const { network } of others) network.keepConnected(undefined, hub.network.addresses());
  await eventually("all are there", () => hub.network.status().connected.length === 12);
  expect(hub.told).toHaveLength(12);
});

describe("a connection that is aborted", () => {
  async function bareConnection() {
    const [low, high] = await identities();
    const { promise, resolve } = Promise.withResolvers<Connection>();
    const { node } = await bareNode(low, { connection: resolve });
    const other = await bareNode(high);
    await node.dial(other.node.listening()[0] ?? "", AbortSignal.timeout(10_000));
    const connection = await promise;
    // The round trip also brings the reply to yamux's first ping, so that it grows its windows.
    return { node, connection, stream: await node.openControl(connection) };
  }

  it("while a stream opens fails that stream, and throws nothing uncaught", async () => {
    const { node, connection } = await bareConnection();
    const uncaught = vi.fn();
    process.on("uncaughtExceptionMonitor", uncaught);
    ends.push(() => process.off("uncaughtExceptionMonitor", uncaught));
    // A window grows only within four round trips, which can be 0 ms on loopback.
    const now = vi.spyOn(Date, "now").mockReturnValue(Date.now());
    ends.push(() => now.mockRestore());
    const opening = node.openControl(connection);
    connection.abort(new Error("the peer has stopped"));
    await expect(opening).rejects.toThrow(/closed/);
    expect(uncaught).not.toHaveBeenCalled();
  });

  it("again by a listener of its stream throws at neither caller", async () => {
    const { connection, stream } = await bareConnection();
    stream.addEventListener("close", () => connection.abort(new Error("its stream has closed")));
    connection.abort(new Error("the peer has stopped"));
    expect(connection.status).toBe("aborted");
  });
});

describe("a control stream", () => {
  it("that is reset while its connection lives is opened again", async () => {
    const { peer, bare, other } = await linkedWithBare();
    bare.streams[0]?.abort(new Error("reset by the test"));
    await eventually("there is another", () => bare.streams.length === 2 && peer.told.length === 3);
    expect(peer.told).toEqual([
      `connected ${other}`,
      `disconnected ${other}`,
      `connected ${other}`,
    ]);
  });

  it("goes on after frames that say nothing to this version, which are counted", async () => {
    const { peer, bare } = await linkedWithBare();
    const newer = pack({ kind: "newer" });
    const news = pack({ kind: "news", number: 1, deltas: [{ kind: "newer" }, { kind: "newer" }] });
    for (const frame of [newer, Buffer.from("no message"), news]) {
      bare.streams[0]?.send(framed(frame));
    }
    await eventually("the last one is heard", () => peer.messages.length === 1);
    expect(peer.messages).toEqual([numbered(1)]);
    expect(peer.network.status().refusedFrames).toBe(4);
  });

  it("ends with a frame over the limit, which is counted", async () => {
    const { peer, bare } = await linkedWithBare();
    const header = Buffer.alloc(4);
    header.writeUInt32BE(limits.frameBytesMax + 1);
    bare.streams[0]?.send(header);
    await eventually("there is another", () => bare.streams.length === 2);
    expect(peer.network.status().refusedFrames).toBe(1);
    expect(peer.messages).toEqual([]);
  });

  it("logs garbage and frames over the limit once each, however often they come", async () => {
    const { peer, bare, log } = await linkedWithBare();
    for (let round = 0; round < 2; round += 1) {
      const stream = await eventually("there is a stream", () => bare.streams[round]);
      stream.send(framed(Buffer.from("no message")));
      stream.send(frameHeader(limits.frameBytesMax + 1));
    }
    await eventually("all are counted", () => peer.network.status().refusedFrames === 4);
    const said = log.entries.filter(({ message }) => message.startsWith("rejected a frame"));
    expect(said).toHaveLength(2);
  });

  it("does not answer each message by a packet", async () => {
    const { peer, bare } = await linkedWithBare();
    const [stream] = bare.streams as unknown as { handleWindowUpdate(frame: unknown): void }[];
    if (stream === undefined) throw new Error("there is no stream");
    const updates = vi.spyOn(stream, "handleWindowUpdate");
    for (let number = 1; number <= 100; number += 1) {
      bare.streams[0]?.send(framed(encodeFrame(numbered(number))));
      await eventually("it is heard", () => peer.messages.length === number);
    }
    expect(updates.mock.calls.length).toBeLessThan(3);
  });

  it("takes one write to the socket for a message, not one for each of its parts", async () => {
    const { peer, bare } = await linkedWithBare();
    await eventually("gossip is set up", () => bare.node.topic.subscribers().size === 1);
    // Each call of these is one system call, whereas a corked socket collects those of `write`.
    const writes = [vi.spyOn(Socket.prototype, "_write"), vi.spyOn(Socket.prototype, "_writev")];
    for (const spy of writes) ends.push(() => spy.mockRestore());
    for (let number = 1; number <= 20; number += 1) {
      bare.streams[0]?.send(framed(encodeFrame(sized(1_000))));
      await eventually("it is heard", () => peer.messages.length === number);
    }
    const count = writes.flatMap((spy) => spy.mock.calls).length;
    expect(count).toBeGreaterThanOrEqual(20);
    expect(count).toBeLessThan(30);
  });

  it("never gets a message over the limit to send", async () => {
    const { peer, other } = await linkedWithBare();
    expect(peer.network.send(other, sized(limits.frameBytesMax))).toBe(false);
    expect(peer.network.send(other, sized(limits.frameBytesMax - 200))).toBe(true);
    expect(peer.network.status().refusedFrames).toBe(1);
    expect(peer.isConnected(other)).toBe(true);
  });

  it("takes no more for a node that does not read than its limit", async () => {
    const { peer, bare, other } = await linkedWithBare();
    bare.streams[0]?.pause();
    const message = sized(100_000);
    let taken = 0;
    for (; taken < 200 && peer.network.send(other, message); taken += 1) await turn();
    expect(taken * 100_000).toBeLessThan(limits.peerUnsentBytesMax + 2 * 1024 * 1024);
    expect(peer.isConnected(other)).toBe(true);
    bare.streams[0]?.addEventListener("message", () => undefined);
    bare.streams[0]?.resume();
    await eventually("it takes more again", () => peer.network.send(other, message));
  });

  it("lives for ever without messages, as long as the other end answers", async () => {
    const clock = createManualClock();
    const { peer, bare, other } = await linkedWithBare(clock);
    let asked = 0;
    bare.streams[0]?.addEventListener("message", ({ data }) => {
      if (Buffer.from(data.subarray()).equals(askFrame)) asked += 1;
    });
    clock.advance(10_000);
    await eventually("it is asked to speak", () => asked === 1);
    bare.streams[0]?.send(framed(encodeFrame(numbered(1))));
    await eventually("it is heard", () => peer.messages.length === 1);
    clock.advance(5_000);
    clock.advance(5_000);
    await eventually("it is asked again", () => asked === 2);
    expect(peer.told).toEqual([`connected ${other}`, `message ${other}`]);
    clock.advance(5_000);
    await eventually("its silence is noticed", () => !peer.isConnected(other));
  });
});

it("more bulk requests than libp2p allows by itself go on at once, up to our limit", async () => {
  const [ada, ben] = [
    await started(libp2pPeer(await newIdentity())),
    await started(libp2pPeer(await newIdentity())),
  ];
  ben.answer(endlessly);
  ada.network.keepConnected(ben.id, ben.network.addresses());
  await eventually("the link is there", () => ada.isConnected(ben.id));
  const control = new AbortController();
  const ask = () => ada.network.request(ben.id, "log", control.signal);
  const answers = await Promise.all(Array.from({ length: limits.bulkStreamsMax }, ask));
  expect(answers).toHaveLength(limits.bulkStreamsMax);
  await expect(ask()).rejects.toMatchObject({ code: "PEER_UNREACHABLE" });
  control.abort();
  await eventually("there is room again", async () => {
    const { head } = await ada.network.request(ben.id, "log", new AbortController().signal);
    return head === "log";
  });
});

const askFrame = Buffer.alloc(4);

function framed(frame: Uint8Array): Uint8Array {
  return Buffer.concat([frameHeader(frame.length), frame]);
}

function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
