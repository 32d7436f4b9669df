import type { Stream } from "@libp2p/interface";

import { firstFrame, joined } from "../../contract/wire/framing.ts";
import { limits } from "../../core/limits.ts";
import type { Clock } from "../../ports/clock.ts";
import { createFrameWriter } from "./frame-writer.ts";

/** What a control stream tells; `ended` comes once and last. */
export interface ControlListener {
  frame(bytes: Uint8Array): void;
  /** A frame over the limit has come; the stream ends. */
  tooLong(): void;
  ended(): void;
}

/** Frames both ways over one libp2p stream, in order. */
export interface ControlStream {
  /** False where too much waits to be written already, or the stream has ended. */
  send(frame: Uint8Array): boolean;
  /** Whether anything comes from the other end within `timeoutMs`; it is asked to speak. */
  answers(timeoutMs: number): Promise<boolean>;
  /** When something came last, on the clock's `monotonic`. */
  heardAt(): number;
  flush(): void;
  end(why: string): void;
}

/** No message is that short: an empty frame asks the other end to speak, one byte does so. */
const ask = new Uint8Array(0);
const here = Uint8Array.of(0xc0);

export function createControlStream(
  clock: Clock,
  stream: Stream,
  listener: ControlListener,
): ControlStream {
  const writer = createFrameWriter(stream);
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
      first = firstFrame(received, limits.frameBytesMax);
    }
    if (first.kind !== "too-long") return;
    listener.tooLong();
    end("a frame over the limit came");
  }

  function settle(isThere: boolean): void {
    for (const tell of asking) tell(isThere);
    asking.clear();
  }

  function end(why: string): void {
    stream.abort(new Error(why));
  }

  stream.addEventListener("message", ({ data }) => receive(data.subarray()));
  stream.addEventListener("remoteCloseWrite", () => end("the other end has closed it"));
  stream.addEventListener("close", () => {
    settle(false);
    listener.ended();
  });

  return {
    send: (frame) => stream.status === "open" && writer.write(frame),
    answers(timeoutMs) {
      if (stream.status !== "open") return Promise.resolve(false);
      writer.write(ask);
      return new Promise((resolve) => {
        asking.add(resolve);
        // Where this process was held up itself, the answer waits to be read: that comes first.
        clock.after(timeoutMs, () => setImmediate(() => setImmediate(() => resolve(false))));
      });
    },
    heardAt: () => heardAt,
    flush: writer.flush,
    end,
  };
}
