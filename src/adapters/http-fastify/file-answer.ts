import { Readable } from "node:stream";

import type { FastifyReply } from "fastify";

import { BlanketError } from "../../core/errors.ts";
import { logLossesHeader } from "../../core/log/loss.ts";
import type { ResultFile } from "../../ports/files.ts";
import { fileType, textType } from "./file-type.ts";
import type { Hold } from "./hold.ts";

/** Task output is untrusted, so browsers must not run it or let it load anything. */
function sandbox(reply: FastifyReply): void {
  reply.header("content-security-policy", "sandbox; default-src 'none'");
  reply.header("cache-control", "no-store");
}

/** Sends task output as sandboxed plain text. */
export function plainText(reply: FastifyReply, content: string): FastifyReply {
  sandbox(reply);
  return reply.type(textType).send(content);
}

export function sendArchive(
  reply: FastifyReply,
  hold: Hold,
  { name, bytes }: { readonly name: string; readonly bytes: AsyncIterable<Uint8Array> },
): FastifyReply {
  reply.header("content-disposition", disposition(true, name));
  return sendStream(reply.type("application/gzip"), hold, bytes);
}

/**
 * Streams a download of unknown length; a failure midway closes the connection. Aborts `hold` when
 * the stream ends or the client disconnects.
 */
export function sendStream(
  reply: FastifyReply,
  hold: Hold,
  bytes: AsyncIterable<Uint8Array>,
): FastifyReply {
  const isAsked = reply.request.method !== "HEAD";
  const stream = Readable.from(isAsked ? bytes : [], { objectMode: false });
  stream.once("close", () => {
    hold.abort();
    hold.release();
  });
  sandbox(reply);
  return reply.send(stream);
}

/**
 * Sends a task's file, from `offset` or for the requested `Range`. If the file shrinks meanwhile,
 * the connection is closed, because Content-Length has already been sent.
 */
export function sendFile(
  reply: FastifyReply,
  file: { readonly node: ResultFile; readonly path: string; readonly offset?: number },
): FastifyReply {
  const { node, path } = file;
  const name = path.slice(path.lastIndexOf("/") + 1);
  const { type, isDownload } = fileType(name);
  sandbox(reply);
  reply.type(type);
  reply.header("content-disposition", disposition(isDownload, name));
  reply.header("accept-ranges", "bytes");
  if (node.losses) reply.header(logLossesHeader, JSON.stringify(node.losses));
  const isSame = validate(reply, node);
  const range = isSame ? reply.request.headers.range : undefined;
  const part = partOf(reply, node.sizeBytes, file.offset, range);
  reply.header("content-length", part.end - part.start);
  if (reply.request.method === "HEAD") return reply.send(Readable.from([]));
  return reply.send(Readable.from(bytesOf(node, part.start, part.end), { objectMode: false }));
}

function disposition(isDownload: boolean, name: string): string {
  const encoded = encodeURIComponent(name.toWellFormed()).replaceAll("'", "%27");
  return `${isDownload ? "attachment" : "inline"}; filename*=UTF-8''${encoded}`;
}

/**
 * Sets the file's validators. Returns false if `If-Range` names another version, whose bytes must
 * not be continued with this one's (RFC 9110, 13.1.5).
 *
 * @throws TASK_CHANGED if `If-Match` names only other versions
 */
function validate(reply: FastifyReply, { version, sizeBytes, modifiedAt }: ResultFile): boolean {
  const etag = `"${version ?? `${sizeBytes}@${modifiedAt}`}"`;
  const date = version === undefined ? new Date(modifiedAt).toUTCString() : undefined;
  reply.header("etag", etag);
  if (date !== undefined) reply.header("last-modified", date);
  const { "if-match": ifMatch = "*", "if-range": ifRange } = reply.request.headers;
  if (!ifMatch.split(",").some((tag) => ["*", etag].includes(tag.trim()))) {
    const sentence = "the file has changed since you read it; download it again without If-Match.";
    throw new BlanketError("TASK_CHANGED", sentence, { etag });
  }
  return ifRange === undefined || ifRange === etag || ifRange === date;
}

/** Resolves the byte range, and sets the status and headers for it. @throws RANGE_OUTSIDE */
function partOf(
  reply: FastifyReply,
  sizeBytes: number,
  offset: number | undefined,
  range: string | undefined,
): { readonly start: number; readonly end: number } {
  if (offset !== undefined) return { start: Math.min(offset, sizeBytes), end: sizeBytes };
  const match = /^bytes=(\d{0,15})-(\d{0,15})$/.exec(range ?? "");
  // For multiple ranges or another unit, HTTP allows returning the whole file.
  if (match === null || (match[1] === "" && match[2] === "")) return { start: 0, end: sizeBytes };
  const [, first = "", last = ""] = match;
  const start = first === "" ? Math.max(0, sizeBytes - Number(last)) : Number(first);
  const end = first === "" || last === "" ? sizeBytes : Math.min(sizeBytes, Number(last) + 1);
  if (start >= end) {
    reply.header("content-range", `bytes */${sizeBytes}`);
    const sentence = `the range is outside the file, which has ${sizeBytes} bytes; request a range within it.`;
    throw new BlanketError("RANGE_OUTSIDE", sentence, { sizeBytes });
  }
  reply.code(206).header("content-range", `bytes ${start}-${end - 1}/${sizeBytes}`);
  return { start, end };
}

async function* bytesOf(node: ResultFile, start: number, end: number): AsyncGenerator<Uint8Array> {
  let left = end - start;
  if (left === 0) return;
  for await (const chunk of node.read(start)) {
    yield chunk.length > left ? chunk.subarray(0, left) : chunk;
    left -= chunk.length;
    if (left <= 0) return;
  }
  throw new Error("the file shrank while it was being read");
}
