import type { FastifyInstance, FastifyRequest } from "fastify";

import { parseJson } from "../../contract/rest/json-text.ts";
import { decodeText } from "../../core/decode-text.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import type { MeterBody } from "./memory/incomplete-bodies.ts";

/**
 * Accepts JSON under any Content-Type, because `curl -d` labels its body as a form. Every type
 * except multipart is dropped before parsing and bodies reach handlers as bytes, so a handler that
 * ignores its body never fails on it.
 */
export function acceptAnyBody(app: FastifyInstance, meter: MeterBody): void {
  app.removeAllContentTypeParsers();
  app.addContentTypeParser("*", (request, _payload, done) => readBody(request, meter, done));
}

/** The memory of a buffered chunk beyond its content. It matters if a client sends single bytes. */
const chunkOverheadBytes = 256;

const hookBodies = { bytesMax: limits.hookBodyBytesMax, advice: "send a link to the content" };
const otherBodies = {
  bytesMax: limits.bodyBytesMax,
  advice: "upload large content as a file (-f FILE, or -F name=@file with curl)",
};

function readBody(
  { raw: request, routeOptions }: FastifyRequest,
  meter: MeterBody,
  done: (error: Error | null, body?: Uint8Array) => void,
): void {
  const { bytesMax, advice } = routeOptions.config.contract?.isHook ? hookBodies : otherBodies;
  const tooLarge = () =>
    new BlanketError(
      "BODY_TOO_LARGE",
      `the body is larger than ${bytesMax / 1_024} KiB; ${advice}.`,
    );
  if (Number(request.headers["content-length"]) > bytesMax) return done(tooLarge());
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  const share = meter(finish);

  function onData(chunk: Uint8Array): void {
    bytes += chunk.length;
    chunks.push(chunk);
    if (bytes > bytesMax) finish(tooLarge());
    else share.add(chunk.length + chunkOverheadBytes);
  }

  function onClose(): void {
    finish(new BlanketError("BODY_MALFORMED", "the body was interrupted; send it again."));
  }

  function finish(error?: Error): void {
    request.off("data", onData).off("end", finish).off("close", onClose);
    share.release();
    const received = chunks.splice(0);
    if (error === undefined) done(null, Buffer.concat(received));
    else done(error);
  }

  request.on("data", onData).on("end", finish).on("close", onClose);
  if (request.destroyed) onClose();
}

/** Call this from a request's first hook; see {@link acceptAnyBody}. */
export function forgetContentType(request: FastifyRequest): void {
  const { headers } = request.raw;
  const type = headers["content-type"];
  if (type === undefined) return;
  if (!isMultipart(type) || request.routeOptions.config.contract?.isHook)
    delete headers["content-type"];
}

function isMultipart(contentType: string): boolean {
  return /^\s*multipart\/form-data\s*(?:;|$)/i.test(contentType);
}

/** Call it once. Returns undefined if the request has no body. @throws BODY_MALFORMED */
export function readJsonBody(request: FastifyRequest, example: string): unknown {
  const { body } = request;
  // The request may wait for hours, and must not keep the bytes meanwhile.
  request.body = undefined;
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
  throw new BlanketError("BODY_MALFORMED", `the body ${problem}`);
}
