import type { FastifyInstance } from "fastify";

import { BlanketError } from "../../core/errors.ts";
import type { Metrics } from "../../ports/metrics.ts";
import { forgetContentType } from "./body.ts";
import type { createGuard } from "./guard.ts";

/** Before the body is read, checks Host and Origin, and rejects requests during shutdown. */
export function guardRequests(
  app: FastifyInstance,
  guard: ReturnType<typeof createGuard>,
  stopping: AbortSignal,
): void {
  app.addHook("onRequest", (request, reply, done) => {
    reply.header("x-content-type-options", "nosniff");
    try {
      guard(request.raw.headers, request.routeOptions.config.contract);
      refuseStopping(stopping);
      forgetContentType(request);
    } catch (error) {
      done(error as Error);
      return;
    }
    done();
  });
}

/** Records latency, except for streams and long polls, whose duration the client chooses. */
export function timeAnswers(app: FastifyInstance, metrics: Metrics): void {
  app.addHook("onResponse", (request, reply, done) => {
    const isHeld =
      reply.getHeader("x-accel-buffering") === "no" || "wait" in (request.query as object);
    if (!isHeld) metrics.observe("http_request_seconds", reply.elapsedTime / 1_000);
    done();
  });
}

/** Closes connections that become idle during shutdown; they would stay until the deadline. */
export function closeAnswered(app: FastifyInstance, stopping: AbortSignal): void {
  app.addHook("onResponse", (_request, _reply, done) => {
    if (stopping.aborted) setImmediate(() => app.server.closeIdleConnections());
    done();
  });
}

/** @throws NODE_STOPPING */
export function refuseStopping(stopping: AbortSignal): void {
  if (!stopping.aborted) return;
  throw new BlanketError(
    "NODE_STOPPING",
    "the node is shutting down; use another node or retry later.",
  );
}
