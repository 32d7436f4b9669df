import type { FastifyReply, FastifyRequest } from "fastify";
import type { Static } from "typebox";

import { httpStatus } from "../../contract/rest/http-status.ts";
import type { ErrorAnswer } from "../../contract/routes/shared.ts";
import { restrictionOf } from "../../core/access/caller.ts";
import { BlanketError, type ErrorCode } from "../../core/errors.ts";
import { withoutOtherTasks } from "../../core/rights/restriction.ts";
import type { Log } from "../../ports/log.ts";
import type { Metrics } from "../../ports/metrics.ts";
import { discardRest } from "./incoming/unread.ts";
import { isNavigation, renderErrorPage } from "./reference/error-page.ts";
import { pageHeaders } from "./reference/frame.ts";

/** The default `Retry-After` for 429 and 503 responses. */
const retryAfterSeconds = 1;

interface Refusal {
  readonly status: number;
  readonly body: Static<typeof ErrorAnswer>;
}

interface ErrorPorts {
  readonly log: Log;
  readonly metrics: Metrics;
}

/** Converts any error to a response. Internal errors are logged, without the request's data. */
export function refuse(
  { log, metrics }: ErrorPorts,
  error: unknown,
  { method, routeOptions, caller }: FastifyRequest,
): Refusal {
  const known = toBlanketError(error);
  const { code, message, details } = restrictionOf(caller) ? withoutOtherTasks(known) : known;
  const status = httpStatus(code);
  if (status === 500) log.error("request failed", { method, route: routeOptions.url, error });
  else if (status !== 404) metrics.count("requests_refused_total", [code]);
  return { status, body: { error: message, code, details } };
}

export function createErrorHandler(ports: ErrorPorts) {
  return (error: unknown, request: FastifyRequest, reply: FastifyReply): void => {
    const { status, body } = refuse(ports, error, request);
    if (status === 429 || status === 503) {
      reply.header("retry-after", body.details["retryAfterSeconds"] ?? retryAfterSeconds);
    }
    removeBodyHeaders(reply, status);
    discardRest(request.raw);
    reply.code(status).header("x-content-type-options", "nosniff");
    if (isNavigation(request.raw)) {
      reply.headers({ ...pageHeaders, "cache-control": "no-store" });
      reply.send(renderErrorPage(body.code, body.error));
    } else {
      reply.type("application/json; charset=utf-8").send(JSON.stringify(body));
    }
  };
}

/**
 * Includes `connection`: fastify sets it to close after an unread body; see {@link discardRest}.
 */
const bodyHeaders = [
  "connection",
  "content-length",
  "content-disposition",
  "content-range",
  "accept-ranges",
  "etag",
  "last-modified",
];

/**
 * Removes headers that were set for a file response. A 416 keeps `content-range`, which shows a
 * client resuming a download that it already has the whole file.
 */
function removeBodyHeaders(reply: FastifyReply, status: number): void {
  for (const name of bodyHeaders) {
    const isWanted = status === 416 && name === "content-range";
    if (!isWanted && reply.hasHeader(name)) reply.removeHeader(name);
  }
}

function toBlanketError(error: unknown): BlanketError {
  if (error instanceof BlanketError) return error;
  const foreign = error as { readonly code?: unknown; readonly statusCode?: unknown };
  const known = typeof foreign.code === "string" ? frameworkErrors[foreign.code] : undefined;
  if (known !== undefined) return new BlanketError(known[0], known[1], {}, error);
  const { statusCode } = foreign;
  if (typeof statusCode === "number" && statusCode >= 400 && statusCode < 500) {
    const sentence = "the request is malformed; see docs/rest.md for the expected format.";
    return new BlanketError("BODY_MALFORMED", sentence, {}, error);
  }
  const sentence = "internal error; see the node's log for details.";
  return new BlanketError("INTERNAL", sentence, {}, error);
}

/** Our codes and messages for the errors of fastify. */
const frameworkErrors: Readonly<Record<string, readonly [ErrorCode, string]>> = {
  FST_ERR_BAD_URL: ["QUERY_INVALID", "the path has invalid percent-encoding; write % as %25."],
  FST_ERR_MAX_PARAM_LENGTH: ["ROUTE_UNKNOWN", "the path is too long."],
};
