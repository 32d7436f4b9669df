/**
 * Goal: the simulated network keeps what ports/network.ts promises, and fails as a real one does.
 * Method: two to three stations without engines, in virtual time, under weather made to order.
 */
import { describe, expect, it } from "vitest";

import type { NodeId } from "../../src/core/ids.ts";
import type { PeerMessage } from "../../src/core/peer/message.ts";
import type { Network } from "../../src/ports/network.ts";
import { createChance } from "../support/chance.ts";
import { createTimeline } from "../support/timeline.ts";
import { ada, ben, cyd, dan } from "../support/values.ts";
import { createSimProcess, type SimProcess } from "./host/sim-process.ts";
import { createSimNetwork } from "./network/sim-network.ts";
import { createWeather } from "./network/weather.ts";
import { createTrace } from "./trace.ts";

interface Peer {
  readonly network: Network;
  readonly process: SimProcess;
  /** What its listener was told, in order. */
  readonly heard: string[];
}

function createPair() {
  const timeline = createTimeline();
  const chance = createChance(7);
  const weather = createWeather(chance);
  const trace = createTrace(timeline, false);
  const net = createSimNetwork({ timeline, chance, weather, trace });

  function start(id: NodeId): Peer {
    const process = createSimProcess(timeline, (error) => {
      throw error;
    });
    const network = net.attach(process, id, id);
    const heard: string[] = [];
    network.listen(
      {
        connected: (peer) => heard.push(`${peer} connected`),
        disconnected: (peer, isRefused) => heard.push(`${peer} ${isRefused ? "refuses" : "lost"}`),
        message: (_from, message) => heard.push(numberOf(message)),
      },
      async (from, head) => ({ head: [from, head], body: pieces() }),
    );
    void network.start();
    return { network, process, heard };
  }

  const peers = { ada: start(ada), ben: start(ben) };
  peers.ada.network.keepConnected(ben, [net.addressOf(ben)]);
  const pass = (ms: number) => timeline.runUntil(timeline.now() + ms);
  pass(1_000);
  return { ...peers, start, weather, net, pass };
}

async function* pieces() {
  yield Uint8Array.of(1, 2);
  yield Uint8Array.of(3);
}

function news(number: number): PeerMessage {
  return { kind: "news", number, deltas: [] };
}

function numberOf(message: PeerMessage): string {
  return message.kind === "news" ? String(message.number) : message.kind;
}

function sendAll({ network }: Peer, to: NodeId, ...numbers: readonly number[]): readonly boolean[] {
  return numbers.map((number) => network.send(to, news(number)));
}

describe("a control stream", () => {
  it("is told to both, and carries messages in their order", () => {
    const pair = createPair();
    sendAll(pair.ada, ben, 1, 2, 3, 4, 5);
    sendAll(pair.ben, ada, 6);
    pair.pass(1_000);
    expect(pair.ben.heard).toEqual(["ada connected", "1", "2", "3", "4", "5"]);
    expect(pair.ada.heard).toEqual(["ben connected", "6"]);
  });

  it("breaks where a frame is lost for good, and comes back", () => {
    const pair = createPair();
    pair.weather.mishaps.reset = 1;
    sendAll(pair.ada, ben, 1);
    pair.pass(100);
    pair.weather.clear();
    pair.pass(1_000);
    expect(pair.ada.heard).toEqual(["ben connected", "ben lost", "ben connected"]);
    expect(pair.ben.heard).toEqual(["ada connected", "ada lost", "ada connected"]);
  });

  it("holds messages back while the way is cut for a moment", () => {
    const pair = createPair();
    pair.weather.cut(ada, ben);
    sendAll(pair.ada, ben, 1, 2);
    pair.pass(5_000);
    expect(pair.ben.heard).toEqual(["ada connected"]);
    pair.weather.mend(ada, ben);
    pair.pass(1_000);
    expect(pair.ben.heard).toEqual(["ada connected", "1", "2"]);
  });

  it.each([
    ["there", ada, ben],
    ["back", ben, ada],
  ])(
    "is given up by the sender after a while without the way %s, and sought again",
    (_, from, to) => {
      const pair = createPair();
      pair.weather.cut(from, to);
      for (let second = 0; second < 30; second += 1) {
        sendAll(pair.ada, ben, second);
        pair.pass(1_000);
      }
      expect(pair.ada.heard).toEqual(["ben connected", "ben lost"]);
      expect(sendAll(pair.ada, ben, 99)).toEqual([false]);
      pair.weather.clear();
      pair.pass(15_000);
      expect(pair.ada.heard.at(-1)).toBe("ben connected");
      expect(pair.ben.heard.slice(-2)).toEqual(["ada lost", "ada connected"]);
    },
  );

  it("ends with its process, whose address then refuses, and comes back with the next one", () => {
    const pair = createPair();
    pair.ben.process.kill();
    pair.net.detach(ben);
    pair.pass(1_000);
    expect(pair.ada.heard).toEqual(["ben connected", "ben refuses"]);
    const next = pair.start(ben);
    pair.pass(15_000);
    expect(pair.ada.heard.at(-1)).toBe("ben connected");
    expect(next.heard).toEqual(["ada connected"]);
  });

  it("outlives a process that stands still, which hears everything afterwards", () => {
    const pair = createPair();
    pair.ben.process.freeze();
    sendAll(pair.ada, ben, 1, 2);
    pair.pass(5_000);
    pair.ben.process.thaw();
    sendAll(pair.ada, ben, 3);
    pair.pass(1_000);
    expect(pair.ben.heard).toEqual(["ada connected", "1", "2", "3"]);
  });

  it("is found again under another address once that is known", () => {
    const pair = createPair();
    pair.net.move(ben);
    pair.pass(30_000);
    expect(pair.ada.heard).toEqual(["ben connected", "ben lost"]);
    pair.ada.network.keepConnected(ben, pair.ben.network.addresses());
    pair.pass(15_000);
    expect(pair.ada.heard.at(-1)).toBe("ben connected");
  });

  it("is closed for good once the peer is abandoned", () => {
    const pair = createPair();
    pair.ada.network.abandon(ben);
    pair.pass(60_000);
    expect(pair.ada.heard).toEqual(["ben connected", "ben lost"]);
    expect(pair.ben.heard).toEqual(["ada connected", "ada lost"]);
  });
});

it("lets whoever answers at a seed be found, but never oneself", () => {
  const pair = createPair();
  pair.ben.network.keepConnected(undefined, [pair.net.addressOf(ben)]);
  pair.ben.network.keepConnected(undefined, [pair.net.addressOf(ada)]);
  pair.pass(10_000);
  expect(pair.ben.network.status().connected).toEqual([ada]);
  expect(pair.ben.heard).toEqual(["ada connected"]);
});

describe("a bulk request", () => {
  async function answerTo(pair: ReturnType<typeof createPair>, signal: AbortSignal) {
    const { head, body } = await pair.ada.network.request(ben, "what", signal);
    const bytes: number[] = [];
    for await (const piece of body) bytes.push(...piece);
    return { head, bytes };
  }

  /** Time passes while promises settle. */
  async function during<T>(pair: ReturnType<typeof createPair>, answer: Promise<T>): Promise<T> {
    const beat = setInterval(() => pair.pass(100));
    try {
      return await answer;
    } finally {
      clearInterval(beat);
    }
  }

  it("is answered by a head and all of its bytes", async () => {
    const pair = createPair();
    const answer = await during(pair, answerTo(pair, new AbortController().signal));
    expect(answer).toEqual({ head: [ada, "what"], bytes: [1, 2, 3] });
  });

  it("fails where the peer is not there, goes, or the asker gives up", async () => {
    const pair = createPair();
    const { signal } = new AbortController();
    const unreachable = { code: "PEER_UNREACHABLE" };
    pair.weather.cut(ben, ada);
    await expect(during(pair, answerTo(pair, signal))).rejects.toMatchObject(unreachable);
    pair.weather.clear();
    const aborted = answerTo(pair, AbortSignal.abort("enough"));
    await expect(during(pair, aborted)).rejects.toBe("enough");
    pair.ben.process.kill();
    pair.net.detach(ben);
    await expect(during(pair, answerTo(pair, signal))).rejects.toMatchObject(unreachable);
  });
});

describe("a pair that cannot connect directly", () => {
  it("needs a live common peer, moves to another, and never proves a death", () => {
    const pair = createPair();
    const { net, pass } = pair;
    const addRelay = (id: NodeId): void => {
      const { network } = pair.start(id);
      for (const peer of [ada, ben]) network.keepConnected(peer, [net.addressOf(peer)]);
      pass(30_000);
    };
    net.separate(ada, ben, true);
    pass(30_000);
    expect(sendAll(pair.ada, ben, 1)).toEqual([false]);

    addRelay(cyd);
    addRelay(dan);
    expect(pair.ada.network.relayOf(ben)).toBe(cyd);
    net.detach(cyd);
    pass(15_000);
    expect(pair.ada.network.relayOf(ben)).toBe(dan);
    sendAll(pair.ada, ben, 2);
    pass(1_000);
    expect(pair.ben.heard.at(-1)).toBe("2");

    net.detach(ben);
    pass(15_000);
    expect(pair.ada.heard.at(-1)).toBe(`${ben} lost`);
  });
});
