import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { Type, type Static, type TSchema } from "typebox";

import type { Route } from "../../contract/routes/route.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Control } from "../../ports/control/control.ts";
import type { Log } from "../../ports/log.ts";
import type { Metrics } from "../../ports/metrics.ts";
import type { Holds } from "./hold.ts";

export interface HttpDeps {
  readonly control: Control;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly clock: Clock;
}

export interface RouteDeps<Api> extends Omit<HttpDeps, "control"> {
  /** The part of {@link Control} that the group serves. */
  readonly control: Api;
  /** Tracks streams and long polls. */
  readonly holds: Holds;
  /** Aborted once the server stops. */
  readonly stopping: AbortSignal;
  readonly uploadBytesMax: number;
}

type Part<R extends Route, K extends "params" | "query"> = R[K] extends TSchema
  ? Static<R[K]>
  : unknown;

/** A request typed for one route. `body` holds the raw bytes; see body.ts. */
export type RequestOf<R extends Route> = FastifyRequest<{
  Params: Part<R, "params">;
  Querystring: Part<R, "query">;
  Body: unknown;
}>;

declare module "fastify" {
  interface FastifyContextConfig {
    /** The route's definition, which fastify passes to hooks. */
    contract?: Route;
  }
}

/** Collects all routes registered after this call, for the API reference. */
export function collectRoutes(app: FastifyInstance): readonly Route[] {
  const routes: Route[] = [];
  app.addHook("onRoute", ({ config, method }) => {
    const route = config?.contract;
    if (route !== undefined && route.isPage !== true && method !== "HEAD") routes.push(route);
  });
  return routes;
}

const noQuery = Type.Object({}, { additionalProperties: false });

/** Registers a handler for a route definition. */
export function serve<const R extends Route>(
  app: FastifyInstance,
  route: R,
  handler: (request: RequestOf<R>, reply: FastifyReply) => unknown,
): void {
  app.route<{ Params: Part<R, "params">; Querystring: Part<R, "query"> }>({
    method: route.method,
    url: route.path,
    config: { contract: route },
    schema: { querystring: route.query ?? noQuery },
    handler: (request, reply) => handler(request, reply),
  });
}
