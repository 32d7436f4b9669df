import type { Stream } from "@libp2p/interface";

import { frameHeader } from "../../contract/wire/framing.ts";
import { limits } from "../../core/limits.ts";

/** Writes frames to one libp2p stream. */
export interface FrameWriter {
  /** False where too much waits to be written already. */
  write(frame: Uint8Array): boolean;
  /** Hands over what was written in this turn of the event loop; else that is done at its end. */
  flush(): void;
}

/** The frames of one turn go together: each write is encrypted, sent and acknowledged alone. */
export function createFrameWriter(stream: Stream): FrameWriter {
  let waiting: Uint8Array[] = [];
  let waitingBytes = 0;

  function flush(): void {
    const frames = waiting;
    waiting = [];
    waitingBytes = 0;
    if (frames.length === 0 || stream.writeStatus !== "writable") return;
    try {
      stream.send(Buffer.concat(frames));
    } catch (error) {
      stream.abort(new Error("it can't be written", { cause: error }));
    }
  }

  return {
    write(frame) {
      const unsentBytes = waitingBytes + stream.writeBufferLength;
      if (unsentBytes + frame.length > limits.peerUnsentBytesMax) return false;
      if (waiting.length === 0) setImmediate(flush);
      waiting.push(frameHeader(frame.length), frame);
      waitingBytes += frame.length;
      return true;
    },
    flush,
  };
}
