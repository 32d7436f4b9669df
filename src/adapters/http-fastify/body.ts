import type { FastifyInstance, FastifyRequest } from "fastify";

import { parseJson } from "../../contract/rest/json-text.ts";
import { decodeText } from "../../contract/text/decode-text.ts";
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
  if (body instanceof Uint8Array && body.length > 0) return parseJson(decodeBody(body), example);
  if (!request.isMultipart()) return undefined;
  throw new BlanketError(
    "BODY_MALFORMED",
    `this route does not accept multipart bodies; send JSON, such as ${example}.`,
  );
}

/** Rejects invalid bytes instead of replacing them. @throws BODY_MALFORMED */
export function decodeBody(bytes: Uint8Array): string {
  const { text, problem } = decodeText(bytes);
  if (problem === undefined) return text;
  throw new BlanketError("BODY_MALFORMED", `line ${problem.line} of the body ${problem.message}`);
}
