import type { Stream } from "@libp2p/interface";

import { firstFrame } from "../../contract/wire/framing.ts";
import { joined } from "../../core/bytes.ts";
import { limits } from "../../core/limits.ts";
import { afterGrace } from "../../core/peer/lag.ts";
import { timeoutFor } from "../../core/peer/round-trip.ts";
import type { Clock } from "../../ports/clock.ts";
import { createFrameWriter } from "./frame-writer.ts";
import { createPings } from "./pacing/pings.ts";

/** `ended` is called exactly once, after all other callbacks. */
export interface ControlListener {
  frame(bytes: Uint8Array): void;
  /** A frame exceeded the size limit. The stream is then closed. */
  tooLong(): void;
  ended(): void;
}

/** Ordered frames in both directions over one libp2p stream. */
export interface ControlStream {
  /** Returns false if the send buffer is full or the stream has ended. */
  send(frame: Uint8Array): boolean;
  /** Pings the peer. True if any data arrives in time, which is `floorMs` on a short link. */
  answers(floorMs: number): Promise<boolean>;
  /** Resolves to the round trip, or to undefined if the stream ends or the reply is overdue. */
  ping(): Promise<number | undefined>;
  /** Of the last ping that got a reply. */
  roundTripMs(): number | undefined;
  /** Monotonic time at which data last arrived. */
  heardAt(): number;
  end(why: string): void;
}

/** An empty frame is a ping and a one-byte frame is its reply. Real messages are longer. */
const ask = new Uint8Array(0);
const here = Uint8Array.of(0xc0);

export function createControlStream(
  clock: Clock,
  stream: Stream,
  listener: ControlListener,
): ControlStream {
  const writer = createFrameWriter(stream);
  const pings = createPings(clock, () => stream.status === "open" && writer.write(ask));
  const asking = new Set<(isThere: boolean) => void>();
  let received: Uint8Array = new Uint8Array(0);
  let heardAt = clock.monotonic();

  function receive(piece: Uint8Array): void {
    heardAt = clock.monotonic();
    settle(true);
    received = joined(received, piece);
    let first = firstFrame(received, limits.frameBytesMax);
    while (first.kind === "frame" && stream.status === "open") {
      received = first.rest;
      if (first.frame.length > here.length) listener.frame(first.frame);
      else if (first.frame.length === ask.length) writer.write(here);
      else pings.replied();
      first = firstFrame(received, limits.frameBytesMax);
    }
    if (first.kind !== "too-long") return;
    listener.tooLong();
    end("received a frame over the size limit");
  }

  function settle(isThere: boolean): void {
    for (const tell of asking) tell(isThere);
    asking.clear();
  }

  function end(why: string): void {
    stream.abort(new Error(why));
  }

  stream.addEventListener("message", ({ data }) => receive(data.subarray()));
  stream.addEventListener("remoteCloseWrite", () => end("the peer closed the stream"));
  stream.addEventListener("close", () => {
    settle(false);
    pings.end();
    listener.ended();
  });

  return {
    send: (frame) => stream.status === "open" && writer.write(frame),
    answers(floorMs) {
      if (stream.status !== "open") return Promise.resolve(false);
      void pings.send();
      const timeoutMs = timeoutFor("response", floorMs, pings.lastMs());
      return new Promise((resolve) => {
        asking.add(resolve);
        // If this process was stalled, the reply may be waiting in the socket: read it first.
        afterGrace(clock, timeoutMs, () => setImmediate(() => setImmediate(() => resolve(false))));
      });
    },
    ping: pings.send,
    roundTripMs: pings.lastMs,
    heardAt: () => heardAt,
    end,
  };
}
