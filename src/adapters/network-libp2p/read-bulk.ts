import type { Stream } from "@libp2p/interface";

import { unpack } from "../../contract/records/message-pack.ts";
import { firstFrame, joined } from "../../contract/wire/framing.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { createNotifier } from "./notifier.ts";

/** One side of a bulk stream as it is read: a head, then bytes to the end. */
export interface BulkReader {
  /** Rejects where the stream ends first, or says something else. */
  head(): Promise<unknown>;
  /** Throws where the stream ends before it is complete. */
  readonly body: AsyncIterable<Uint8Array>;
}

/**
 * Reads a libp2p stream as fast as it is asked to, and no faster: libp2p's own iterator takes in
 * whatever comes, and ends in the same way whether the other end had finished or had died.
 */
export function readBulk(stream: Stream): BulkReader {
  const pieces: Uint8Array[] = [];
  let isComplete = false;
  const notifier = createNotifier();

  stream.addEventListener("message", ({ data }) => {
    if (data.byteLength > 0) pieces.push(data.subarray());
    notifier.ring();
    // Not at once: a stream that is paused within its own `resume` goes on taking in.
    queueMicrotask(pauseUnlessRead);
  });
  stream.addEventListener("remoteCloseWrite", () => {
    isComplete = true;
    notifier.ring();
  });
  stream.addEventListener("close", notifier.ring);

  function pauseUnlessRead(): void {
    if (pieces.length > 0 && stream.readStatus === "readable") stream.pause();
  }

  /** Undefined at the end. */
  async function nextPiece(): Promise<Uint8Array | undefined> {
    for (;;) {
      const piece = pieces.shift();
      if (piece !== undefined) return piece;
      if (stream.readStatus === "paused") resume(stream);
      else if (isComplete && stream.readBufferLength === 0) return undefined;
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
        yield piece;
      }
    } finally {
      if (!isComplete) stream.abort(new Error("nobody reads the rest"));
    }
  }

  return { head, body: body() };
}

/** What has come already can be read, even where the connection is gone and nobody can be told. */
function resume(stream: Stream): void {
  try {
    stream.resume();
  } catch (error) {
    stream.abort(new Error("it can't be resumed", { cause: error }));
  }
}

function brokenOff(): BlanketError {
  return new BlanketError(
    "PEER_UNREACHABLE",
    "the other node broke off before it had said everything; try again.",
  );
}
