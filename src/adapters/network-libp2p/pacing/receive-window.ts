import type { Stream } from "@libp2p/interface";

import { limits } from "../../../core/limits.ts";
import { type BulkWindow, nextWindow, windowBytes } from "../../../core/peer/bulk-window.ts";
import { type LinkMeter, quietMs } from "./link-meter.ts";

/**
 * Slows down a peer that has no send window, such as 0.1.0, by granting its streams less credit.
 * yamux fixes the first 256 KiB of each stream, so only the sender can pace those.
 */
export interface ReceiveWindow {
  /** Call for an open stream, before it requests data. */
  limit(stream: Stream): void;
}

/** What a yamux stream has beside libp2p's interface, in the version that is pinned. */
interface YamuxStream {
  recvWindow: number;
  maxStreamWindowSize: number;
  sendWindowUpdate(): void;
}

/** Above the sender's target, so that this window stays open for a peer that paces itself. */
const targetFactor = 1.5;
/** Limits the cost of pings on a fast link. */
const pingEveryMs = 20;
const streamBytesMin = 2 * 1024;
const firstWindow: BulkWindow = { bytes: 2 * windowBytes.first };

export function createReceiveWindow(meter: LinkMeter): ReceiveWindow {
  const { clock } = meter;
  /** When data last arrived, for the streams that share the window. Silent ones drop out. */
  const active = new Map<Stream, number>();
  let window = firstWindow;
  let pingDueAt = 0;

  function dropSilent(): void {
    const now = clock.monotonic();
    for (const [stream, at] of active) if (now - at >= quietMs) active.delete(stream);
  }

  async function measure(): Promise<void> {
    const sentAt = clock.monotonic();
    pingDueAt = Infinity;
    const roundTripMs = await meter.ping();
    pingDueAt = sentAt + pingEveryMs;
    dropSilent();
    if (roundTripMs === undefined) return;
    const inFlightBytes = Math.min(window.bytes, active.size * limits.bulkStreamBytesMax);
    const sample = { at: clock.monotonic(), inFlightBytes, roundTripMs };
    window = nextWindow(window, sample, targetFactor * meter.targetMs());
  }

  function onData(stream: Stream): void {
    const now = clock.monotonic();
    active.set(stream, now);
    meter.touch();
    if (now >= pingDueAt) void measure();
  }

  return {
    limit(stream) {
      dropSilent();
      if (active.size === 0) window = firstWindow;
      meter.touch();
      const inner = stream as unknown as YamuxStream;
      const update = inner.sendWindowUpdate.bind(stream);
      inner.sendWindowUpdate = () => {
        const share = Math.max(streamBytesMin, Math.floor(window.bytes / Math.max(1, active.size)));
        inner.recvWindow = inner.maxStreamWindowSize = Math.min(share, limits.bulkStreamBytesMax);
        update();
      };
      stream.addEventListener("message", () => stream.status === "open" && onData(stream));
      stream.addEventListener("close", () => active.delete(stream));
    },
  };
}
