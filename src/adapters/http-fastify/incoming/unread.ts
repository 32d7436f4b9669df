import type { IncomingMessage } from "node:http";

import type { FastifyInstance } from "fastify";

import { limits } from "../../../core/limits.ts";
import { cancelContinue } from "./expect-continue.ts";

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
    if (bytes > limits.discardedBytesMax) request.destroy();
  });
  request.resume();
}

/** Applies the same limit after a response that did not need the body. */
export function discardUnusedBodies(app: FastifyInstance): void {
  app.addHook("onSend", ({ raw }, reply, _payload, done) => {
    // A request without a body is not `complete` yet if its handler is synchronous.
    const hasBody = "content-length" in raw.headers || "transfer-encoding" in raw.headers;
    if (hasBody && reply.statusCode < 400) discardRest(raw);
    done();
  });
}
