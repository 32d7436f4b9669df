/**
 * Goal: the send window fills a link without queueing much on it.
 * Method: a model of a link, with a rate, a round trip and an unbounded queue, on a manual clock.
 */
import { expect, test } from "vitest";

import { createSendWindow } from "../../../../src/adapters/network-libp2p/pacing/send-window.ts";
import { targetRoundTripMs } from "../../../../src/core/peer/bulk-window.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";

const chunk = new Uint8Array(1024 * 1024);

test.each([
  { mbits: 1, baseMs: 2, streams: 1, roundTripMsMax: 300 },
  { mbits: 10, baseMs: 2, streams: 1, roundTripMsMax: 100 },
  { mbits: 10, baseMs: 2, streams: 20, roundTripMsMax: 100 },
  { mbits: 50, baseMs: 300, streams: 2, roundTripMsMax: 800 },
  { mbits: 1_000, baseMs: 1, streams: 1, roundTripMsMax: 100 },
])("$streams streams at $mbits Mbit/s and $baseMs ms", async (link) => {
  const clock = createManualClock();
  const bytesPerMs = link.mbits * 125;
  let freeAt = 0;
  let longestMs = 0;
  const window = createSendWindow({
    clock,
    touch() {},
    targetMs: () => targetRoundTripMs(link.baseMs),
    ping() {
      const ms = Math.max(0, freeAt - clock.monotonic()) + link.baseMs;
      longestMs = Math.max(longestMs, ms);
      return new Promise((resolve) => clock.after(ms, () => resolve(ms)));
    },
  });
  const sent = Array.from({ length: link.streams }, () => 0);
  const pour = async (stream: number): Promise<void> => {
    for (;;) {
      await window.send(chunk, ({ length }) => {
        freeAt = Math.max(freeAt, clock.monotonic()) + length / bytesPerMs;
        sent[stream] = (sent[stream] ?? 0) + length;
      });
    }
  };
  for (const stream of sent.keys()) void pour(stream);

  const durationMs = 5_000 + 50 * link.baseMs;
  await clock.run(durationMs);
  expect(longestMs).toBeLessThan(link.roundTripMsMax);
  expect(Math.min(...sent)).toBeGreaterThan((0.8 * bytesPerMs * durationMs) / link.streams);
});

test("a stream that fails takes no room from the others", async () => {
  const meter = { clock: createManualClock(), touch() {}, targetMs: () => 60 };
  const window = createSendWindow({ ...meter, ping: () => new Promise(() => {}) });
  const closed = () => {
    throw new Error("closed");
  };
  for (let tries = 0; tries < 10; tries += 1) {
    await expect(window.send(chunk, closed)).rejects.toThrow("closed");
  }
  expect((await window.send(chunk, () => {})).length).toBeLessThan(chunk.length);
});
