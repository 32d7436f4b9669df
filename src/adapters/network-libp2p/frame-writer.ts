import type { Stream } from "@libp2p/interface";

import { frameHeader } from "../../contract/wire/framing.ts";
import { limits } from "../../core/limits.ts";

export interface FrameWriter {
  /** Returns false if the send buffer is full. */
  write(frame: Uint8Array): boolean;
}

/** Batches the frames of one turn, because each write is encrypted and sent separately. */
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
      stream.abort(new Error("failed to write to the stream", { cause: error }));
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
  };
}
