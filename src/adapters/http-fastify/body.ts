import { isUtf8 } from "node:buffer";

import type { FastifyInstance, FastifyRequest } from "fastify";

import { parseJson } from "../../contract/rest/json-text.ts";
import { BlanketError } from "../../core/errors.ts";

/**
 * Accepts JSON under any Content-Type, because `curl -d` labels its body as a form. Every type
 * except multipart is dropped before parsing and bodies reach handlers as bytes, so a handler that
 * ignores its body never fails on it.
 */
export function acceptAnyBody(app: FastifyInstance): void {
  app.removeAllContentTypeParsers();
  app.addContentTypeParser("*", { parseAs: "buffer" }, (_request, bytes, done) => {
    done(null, bytes);
  });
}

/** Call this from a request's first hook; see {@link acceptAnyBody}. */
export function forgetContentType(request: FastifyRequest): void {
  const { headers } = request.raw;
  const type = headers["content-type"];
  if (type !== undefined && !isMultipart(type)) delete headers["content-type"];
}

function isMultipart(contentType: string): boolean {
  return /^\s*multipart\/form-data\s*(?:;|$)/i.test(contentType);
}

/** Returns undefined if the request has no body. @throws BODY_MALFORMED */
export function readJsonBody(request: FastifyRequest, example: string): unknown {
  const { body } = request;
  if (body instanceof Uint8Array && body.length > 0) return parseJson(decodeUtf8(body), example);
  if (!request.isMultipart()) return undefined;
  throw new BlanketError(
    "BODY_MALFORMED",
    `this route does not accept multipart bodies; send JSON, such as ${example}.`,
  );
}

/** Rejects invalid UTF-8 instead of replacing it. @throws BODY_MALFORMED */
export function decodeUtf8(bytes: Uint8Array): string {
  if (!isUtf8(bytes)) {
    throw new BlanketError("BODY_MALFORMED", "the body is not UTF-8; encode the JSON as UTF-8.");
  }
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("utf8");
}
