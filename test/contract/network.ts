import { afterEach, beforeEach, describe, expect, it } from "vitest";

import type { NodeId } from "../../src/core/ids.ts";
import { endlessly, numbered, sized, type TestPeer } from "../support/peers.ts";

/** A node in a process of its own, if the network has processes. It answers bulk `endlessly`. */
export interface MortalPeer {
  readonly id: NodeId;
  readonly addresses: readonly string[];
  /** Ends it as SIGKILL does. */
  kill(): void;
}

/** How the networks of one cluster are made, and how time passes for them. */
export interface NetworkHarness {
  /** A network that has started; asked for again under one name, the next life of that node. */
  peer(name: string, listen?: string): Promise<TestPeer>;
  /** One that dials these addresses. */
  mortal(name: string, addresses: readonly string[]): Promise<MortalPeer>;
  until(what: string, condition: () => boolean): Promise<void>;
  dispose(): Promise<void>;
}

/** What every Network promises, whether it has sockets or not. */
export function describeNetwork(name: string, open: () => NetworkHarness): void {
  describe(`${name} as a Network`, () => {
    let harness: NetworkHarness;

    beforeEach(() => {
      harness = open();
    });
    afterEach(() => harness.dispose());

    function linked(one: TestPeer, other: TestPeer): Promise<void> {
      return harness.until(
        "both are connected",
        () => one.isConnected(other.id) && other.isConnected(one.id),
      );
    }

    async function pair(): Promise<readonly [TestPeer, TestPeer]> {
      const [ada, ben] = [await harness.peer("ada"), await harness.peer("ben")];
      ada.network.keepConnected(ben.id, ben.network.addresses());
      await linked(ada, ben);
      return [ada, ben];
    }

    describe("a link", () => {
      it("comes about once, though both ends dial at once", async () => {
        const [ada, ben] = [await harness.peer("ada"), await harness.peer("ben")];
        ada.network.keepConnected(ben.id, ben.network.addresses());
        ben.network.keepConnected(ada.id, ada.network.addresses());
        await linked(ada, ben);
        ada.network.send(ben.id, numbered(1));
        ben.network.send(ada.id, numbered(1));
        await harness.until("both have heard", () => ada.told.length + ben.told.length >= 4);
        expect(ada.told).toEqual([`connected ${ben.id}`, `message ${ben.id}`]);
        expect(ben.told).toEqual([`connected ${ada.id}`, `message ${ada.id}`]);
      });

      it("comes about with a seed, of which only the address is known", async () => {
        const [ada, ben] = [await harness.peer("ada"), await harness.peer("ben")];
        ada.network.keepConnected(undefined, ben.network.addresses());
        expect(ada.network.status().seeds).toEqual([null]);
        await linked(ada, ben);
        await harness.until("it has answered", () => ada.network.status().seeds.includes(ben.id));
        expect(ada.network.status()).toMatchObject({ connected: [ben.id], refusedFrames: 0 });
      });

      it("comes about with others alone, though a seed is the node itself", async () => {
        const [ada, ben] = [await harness.peer("ada"), await harness.peer("ben")];
        ada.network.keepConnected(undefined, [
          ...ada.network.addresses(),
          ...ben.network.addresses(),
        ]);
        await linked(ada, ben);
        expect(ada.told).toEqual([`connected ${ben.id}`]);
      });

      it("comes about when a node starts that was sought before", async () => {
        const early = await harness.peer("ben");
        const addresses = early.network.addresses();
        await early.network.stop();
        const ada = await harness.peer("ada");
        ada.network.keepConnected(early.id, addresses);
        const ben = await harness.peer("ben");
        await linked(ada, ben);
        expect(ada.times(`connected ${ben.id}`)).toBe(1);
      });

      it("ends at both ends where one abandons the other", async () => {
        const [ada, ben] = await pair();
        ada.network.abandon(ben.id);
        expect(ada.network.send(ben.id, numbered(1))).toBe(false);
        await harness.until("it is told", () => ben.told.length >= 2);
        expect(ben.told).toEqual([`connected ${ada.id}`, `disconnected ${ada.id}`]);
        expect(ada.told).toEqual([`connected ${ben.id}`, `disconnected ${ben.id}`]);
      });

      it("ends when the other node stops, after all that it said", async () => {
        const [ada, ben] = await pair();
        ben.network.send(ada.id, numbered(1));
        await ben.network.stop();
        await ben.network.stop();
        await harness.until("it is told", () => ada.told.length >= 3);
        expect(ada.told.slice(1, 3)).toEqual([`message ${ben.id}`, `disconnected ${ben.id}`]);
        expect(ben.told).toEqual([`connected ${ada.id}`]);
      });
    });

    describe("messages", () => {
      it("arrive whole and in order", async () => {
        const [ada, ben] = await pair();
        const sent = Array.from({ length: 200 }, (_, number) => sized((number * 997) % 20_000));
        for (const message of sent) expect(ada.network.send(ben.id, message)).toBe(true);
        await harness.until("all are there", () => ben.messages.length >= sent.length);
        expect(ben.messages).toEqual(sent);
      });

      it("are refused where there is no link", async () => {
        const ada = await harness.peer("ada");
        expect(ada.network.send("nobody" as NodeId, numbered(1))).toBe(false);
      });
    });

    describe("a bulk request", () => {
      it("is answered with a head and a body, however large", async () => {
        const [ada, ben] = await pair();
        const pieces = Array.from({ length: 40 }, (_, index) =>
          new Uint8Array(100_000).fill(index),
        );
        ben.answer(async (from, head) => ({ head: { from, head }, body: each(pieces) }));
        const answer = await ada.network.request(ben.id, { want: ["log", 7] }, never);
        expect(answer.head).toEqual({ from: ada.id, head: { want: ["log", 7] } });
        expect(Buffer.concat(await all(answer.body)).equals(Buffer.concat(pieces))).toBe(true);
      });

      it("does not wait for others", async () => {
        const [ada, ben] = await pair();
        ben.answer(endlessly);
        const control = new AbortController();
        const asked = Array.from({ length: 50 }, (_, number) =>
          ada.network.request(ben.id, number, control.signal),
        );
        const heads = (await Promise.all(asked)).map(({ head }) => head);
        expect(heads).toEqual(asked.map((_, number) => number));
        control.abort();
      });

      it("is answered no faster than the answer is read", async () => {
        const [ada, ben] = await pair();
        const piece = new Uint8Array(64 * 1024);
        let given = 0;
        async function* much(): AsyncGenerator<Uint8Array> {
          for (; given < 400; given += 1) yield piece;
        }
        ben.answer(async (_from, head) => ({ head, body: head === "much" ? much() : each([]) }));
        const answer = await ada.network.request(ben.id, "much", never);
        const body = answer.body[Symbol.asyncIterator]();
        let read = 0;
        for (let count = 0; count < 5; count += 1) {
          read += (await body.next()).value?.length ?? 0;
          for (let before = -1; before !== given;) {
            before = given;
            for (let round = 0; round < 5; round += 1) await ada.network.request(ben.id, "", never);
          }
        }
        expect(given).toBeLessThan(200);
        const rest = await all({ [Symbol.asyncIterator]: () => body });
        expect(read + Buffer.concat(rest).length).toBe(400 * piece.length);
      });

      it("is over for both when the asker gives it up", async () => {
        const [ada, ben] = await pair();
        const over: string[] = [];
        ben.answer(async (from, head, signal) => {
          signal.addEventListener("abort", () => over.push(String(head)));
          return endlessly(from, head, signal);
        });
        const control = new AbortController();
        const first = await ada.network.request(ben.id, "by its signal", control.signal);
        const second = await ada.network.request(ben.id, "by reading no further", never);
        const rest = all(first.body);
        control.abort();
        await expect(rest).rejects.toMatchObject({ code: "PEER_UNREACHABLE" });
        const unread = second.body[Symbol.asyncIterator]();
        await unread.next();
        await unread.return?.();
        await harness.until("both are over", () => over.length === 2);
        expect(over.toSorted()).toEqual(["by its signal", "by reading no further"]);
      });

      it("fails where nobody is linked, or the other node does not answer", async () => {
        const [ada, ben] = await pair();
        ben.answer(() => Promise.reject(new Error("no")));
        const unreachable = { code: "PEER_UNREACHABLE" };
        await expect(ada.network.request(ben.id, 1, never)).rejects.toMatchObject(unreachable);
        const nobody = "nobody" as NodeId;
        await expect(ada.network.request(nobody, 1, never)).rejects.toMatchObject(unreachable);
      });
    });

    it("a node that is killed breaks off, is known to be dead, and may come again", async () => {
      const ada = await harness.peer("ada");
      const first = await harness.mortal("ben", ada.network.addresses());
      await harness.until("it has come", () => ada.isConnected(first.id));
      ada.network.keepConnected(first.id, first.addresses);
      const { body } = await ada.network.request(first.id, "log", never);
      const pieces = body[Symbol.asyncIterator]();
      expect(await pieces.next()).toMatchObject({ done: false });
      const next = pieces.next();
      first.kill();
      await expect(next).rejects.toMatchObject({ code: "PEER_UNREACHABLE" });
      await harness.until("its death is known", () => ada.told.length >= 3);
      expect(ada.told.slice(1)).toEqual([`disconnected ${first.id}`, `refused ${first.id}`]);
      const ben = await harness.peer("ben");
      await linked(ada, ben);
      expect(ada.told.slice(3)).toEqual([`connected ${first.id}`]);
    }, 90_000);

    it("can't start where another one listens", async () => {
      const ada = await harness.peer("ada");
      const [taken] = ada.network.addresses();
      await expect(harness.peer("ben", taken)).rejects.toMatchObject({ code: "PORT_TAKEN" });
    });
  });
}

const never = new AbortController().signal;

async function* each(pieces: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* pieces;
}

async function all(body: AsyncIterable<Uint8Array>): Promise<readonly Uint8Array[]> {
  const pieces: Uint8Array[] = [];
  for await (const piece of body) pieces.push(piece);
  return pieces;
}
