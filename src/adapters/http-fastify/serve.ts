import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { Type, type TObject } from "typebox";

import { exampleOf } from "../../contract/openapi/example.ts";
import type { AnswerOf, PartOf, Route, Sent } from "../../contract/rest/route.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Control } from "../../ports/control/control.ts";
import type { Log } from "../../ports/log.ts";
import type { Metrics } from "../../ports/metrics.ts";
import { readJsonBody } from "./body.ts";
import { refuseAnybody } from "./callers.ts";
import type { Holds } from "./hold.ts";
import { createBodyCheck } from "./validation.ts";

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
  readonly spareBytes: (() => number) | undefined;
}

/** A request typed for one route. Unless `serve` has validated it, `body` is raw; see body.ts. */
export type RequestOf<R extends Route> = FastifyRequest<{
  Params: PartOf<R, "params">;
  Querystring: PartOf<R, "query">;
  Body: R extends { body: TObject; hasOwnParser?: never } ? PartOf<R, "body"> : unknown;
}>;

/**
 * `code` accepts only the route's statuses, and a `send` directly after it only the response for
 * that status. A handler that sends a stream takes a plain `FastifyReply` instead.
 */
type ReplyOf<R extends Route> = FastifyReply<{
  Reply: { [Status in keyof R["answers"]]: Sent<AnswerOf<R, Status>> };
}>;

/** Returns the response, or the reply after it has sent one. */
type Handler<R extends Route> = (
  request: RequestOf<R>,
  reply: ReplyOf<R>,
) => Sent<AnswerOf<R>> | FastifyReply | Promise<Sent<AnswerOf<R>> | FastifyReply>;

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

/** Registers a handler for a route definition, and validates each request before it. */
export function serve<const R extends Route>(
  app: FastifyInstance,
  route: R,
  handler: NoInfer<Handler<R>>,
): void {
  const readBody = bodyReaderOf(route);
  app.route({
    method: route.method,
    url: route.path,
    config: { contract: route },
    // The sender of a hook may add a query of its own, and would not deliver again.
    schema: route.isHook ? {} : { querystring: route.query ?? noQuery },
    handler(request, reply) {
      if (route.refusesAnybody) refuseAnybody(request);
      if (readBody !== undefined) request.body = readBody(request);
      return handler(request as RequestOf<R>, reply);
    },
  });
}

/** Undefined if the route has no JSON body, or its handler parses it. */
function bodyReaderOf({ body, hasOwnParser, onEmptyBody }: Route) {
  if (hasOwnParser || !Type.IsObject(body)) return undefined;
  const check = createBodyCheck(body);
  const example = JSON.stringify(exampleOf(body, true));
  return (request: FastifyRequest): unknown => {
    const given = readJsonBody(request, example);
    if (onEmptyBody === "refuse") return check(given);
    return check(given ?? (onEmptyBody === "query" ? request.query : {}));
  };
}
