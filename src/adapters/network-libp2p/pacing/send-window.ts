import {
  type BulkWindow,
  nextWindow,
  queueMsMin,
  windowBytes,
} from "../../../core/peer/bulk-window.ts";
import { type LinkMeter, quietMs } from "./link-meter.ts";

/**
 * Limits the data that all bulk streams to one peer have in flight. Pings on the control stream
 * serve as acknowledgements: they share the connection with the data, and every version replies.
 */
export interface SendWindow {
  /** Waits for room, passes a first part of `bytes` to `write`, and returns the rest. */
  send(bytes: Uint8Array, write: (part: Uint8Array) => void): Promise<Uint8Array>;
}

/** With several pings in flight, data flows steadily instead of once in each round trip. */
const pingsPerWindow = 4;

export function createSendWindow(meter: LinkMeter): SendWindow {
  const { clock } = meter;
  /** Streams take turns in this order. */
  const waiting: (() => void)[] = [];
  let window: BulkWindow = { bytes: windowBytes.first };
  let inFlightBytes = 0;
  /** The part of `inFlightBytes` that no ping follows yet. */
  let unpingedBytes = 0;
  let usedAt = -Infinity;
  let recent = { since: -Infinity, bytes: 0 };

  function advance(): void {
    while (waiting.length > 0 && inFlightBytes < window.bytes) waiting.shift()?.();
    if (unpingedBytes >= Math.floor(window.bytes / pingsPerWindow)) void confirm();
  }

  async function confirm(): Promise<void> {
    const [bytes, ahead] = [unpingedBytes, inFlightBytes];
    unpingedBytes = 0;
    const roundTripMs = await meter.ping();
    inFlightBytes -= bytes;
    usedAt = clock.monotonic();
    if (usedAt - recent.since > queueMsMin) recent = { since: usedAt, bytes: 0 };
    else recent.bytes += bytes;
    if (roundTripMs !== undefined) {
      // A fast link confirms data before much is in flight. Without this it would keep a small
      // window, and pay for a ping after every few packets.
      if (recent.bytes > window.bytes) window = { bytes: Math.min(recent.bytes, windowBytes.max) };
      window = nextWindow(
        window,
        { at: usedAt, inFlightBytes: ahead, roundTripMs },
        meter.targetMs(),
      );
    }
    advance();
  }

  function restartIfQuiet(): void {
    const now = clock.monotonic();
    if (now - usedAt >= quietMs && inFlightBytes === unpingedBytes) {
      window = { bytes: windowBytes.first };
      inFlightBytes = unpingedBytes = 0;
    }
    usedAt = now;
  }

  return {
    async send(bytes, write) {
      restartIfQuiet();
      meter.touch();
      const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
      waiting.push(() => {
        const part = bytes.subarray(0, Math.floor(window.bytes / pingsPerWindow));
        try {
          write(part);
        } catch (error) {
          return reject(error);
        }
        inFlightBytes += part.length;
        unpingedBytes += part.length;
        resolve(bytes.subarray(part.length));
      });
      advance();
      return promise;
    },
  };
}
