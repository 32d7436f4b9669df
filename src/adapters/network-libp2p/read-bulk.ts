import type { Stream } from "@libp2p/interface";

import { freeBuffers } from "../../archive/free-buffers.ts";
import { unpack } from "../../contract/records/message-pack.ts";
import { firstFrame } from "../../contract/wire/framing.ts";
import { joined } from "../../core/bytes.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { createNotifier } from "./notifier.ts";

/** The reading side of a bulk stream: one head frame, then the body. */
export interface BulkReader {
  /** Rejects if the stream ends early or the head is invalid. */
  head(): Promise<unknown>;
  /** Throws if the stream is cut off. */
  readonly body: AsyncIterable<Uint8Array>;
}

/**
 * Reads a libp2p stream with backpressure. libp2p's own iterator buffers without limit, and does
 * not distinguish a finished peer from a dead one.
 */
export function readBulk(stream: Stream): BulkReader {
  const pieces: Uint8Array[] = [];
  let hasPeerFinished = false;
  /** `pieces` has got the last byte. Until then, an abort discards the stream's buffer. */
  let isComplete = false;
  const notifier = createNotifier();

  stream.addEventListener("message", ({ data }) => {
    if (data.byteLength > 0) pieces.push(data.subarray());
    // A message has all of the buffer.
    isComplete = hasPeerFinished;
    notifier.ring();
    // Deferred, so that `resume` first grants a new window, and the peer sends during the read.
    queueMicrotask(pauseUnlessRead);
  });
  stream.addEventListener("remoteCloseWrite", () => {
    hasPeerFinished = true;
    isComplete = stream.readBufferLength === 0;
    notifier.ring();
  });
  stream.addEventListener("close", notifier.ring);

  function pauseUnlessRead(): void {
    if (pieces.length > 0 && stream.readStatus === "readable") stream.pause();
  }

  /** Returns undefined at the end of the stream. */
  async function nextPiece(): Promise<Uint8Array | undefined> {
    for (;;) {
      const piece = pieces.shift();
      if (piece !== undefined) return piece;
      if (stream.readStatus === "paused") resume(stream);
      else if (isComplete) return undefined;
      else if (stream.status !== "open") throw brokenOff();
      else await notifier.heard();
    }
  }

  async function head(): Promise<unknown> {
    let received: Uint8Array = new Uint8Array(0);
    for (;;) {
      const first = firstFrame(received, limits.bulkHeadBytesMax);
      if (first.kind === "frame") {
        if (first.rest.length > 0) pieces.unshift(first.rest);
        return unpack(first.frame);
      }
      if (first.kind === "too-long") throw brokenOff();
      const piece = await nextPiece();
      if (piece === undefined) throw brokenOff();
      received = joined(received, piece);
    }
  }

  async function* body(): AsyncGenerator<Uint8Array> {
    try {
      for (let piece = await nextPiece(); piece !== undefined; piece = await nextPiece()) {
        freeBuffers(piece);
        yield piece;
      }
    } finally {
      if (!hasPeerFinished)
        stream.abort(new Error("the reader stopped before the end of the stream"));
    }
  }

  return { head, body: body() };
}

/** Buffered data stays readable even if `resume` throws because the connection is gone. */
function resume(stream: Stream): void {
  try {
    stream.resume();
  } catch (error) {
    stream.abort(new Error("failed to resume the stream", { cause: error }));
  }
}

function brokenOff(): BlanketError {
  return new BlanketError("PEER_UNREACHABLE", "the other node's response was cut off; try again.");
}
