import { constants, gzip } from "node:zlib";

import type { FastifyInstance } from "fastify";

/** The minimum length to compress, in characters. A single task has about 1,200. */
const worthwhile = 16 * 1_024;

/**
 * Compresses long responses, mainly lists, for clients that accept gzip (browsers and `curl
 * --compressed`, but not our CLI). Runs off the event loop at the fastest level, which already
 * saves about 90%.
 */
export function compressAnswers(app: FastifyInstance): void {
  app.addHook("onSend", (request, reply, payload, done) => {
    if (typeof payload !== "string" || payload.length < worthwhile) {
      done(null, payload);
      return;
    }
    reply.header("vary", "accept-encoding");
    if (request.method === "HEAD" || !takesGzip(request.headers["accept-encoding"])) {
      done(null, payload);
      return;
    }
    gzip(payload, { level: constants.Z_BEST_SPEED }, (error, bytes) => {
      if (error !== null) {
        done(error);
        return;
      }
      reply.header("content-encoding", "gzip");
      done(null, bytes);
    });
  });
}

/** `gzip;q=0` means that the client does not accept gzip. */
export function takesGzip(accepted: string | string[] | undefined): boolean {
  return /(?:^|,)\s*(?:gzip|\*)\s*(?:;\s*q=(?!0(?:\.0*)?\s*(?:,|$))[\d.]+\s*)?(?:,|$)/i.test(
    String(accepted ?? ""),
  );
}
