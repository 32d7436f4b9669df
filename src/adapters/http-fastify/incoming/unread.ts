import type { IncomingMessage } from "node:http";

import { cancelContinue } from "./expect-continue.ts";

/** The bytes of a rejected body to discard before the connection is closed. */
const discardedBytesMax = 64 * 1024 * 1024;

/**
 * Drains the rest of a request that already has its response. Closing at once would reset the
 * connection, and the client might lose the error. Most clients stop sending when they see it.
 */
export function discardRest(request: IncomingMessage): void {
  cancelContinue(request);
  if (request.complete || request.destroyed) return;
  request.unpipe();
  let bytes = 0;
  request.on("data", (chunk: Uint8Array) => {
    bytes += chunk.length;
    if (bytes > discardedBytesMax) request.destroy();
  });
  request.resume();
}
