import { Readable } from "node:stream";

import type { FastifyReply } from "fastify";

import { BlanketError } from "../../core/errors.ts";
import type { ResultFile } from "../../ports/files.ts";
import { fileType, textType } from "./file-type.ts";
import type { Hold } from "./hold.ts";

/** Puts what a task wrote under a policy that lets nothing of it run or load. */
function sandbox(reply: FastifyReply): void {
  reply.header("content-security-policy", "sandbox; default-src 'none'");
  reply.header("cache-control", "no-store");
}

/** Answers with text that a task wrote. */
export function plainText(reply: FastifyReply, content: string): FastifyReply {
  sandbox(reply);
  return reply.type(textType).send(content);
}

/**
 * Answers with a download whose length nobody knows yet; one that fails on the way is cut off. When
 * it is over, or its reader has gone, `hold` aborts.
 */
export function sendArchive(
  reply: FastifyReply,
  hold: Hold,
  { name, bytes }: { readonly name: string; readonly bytes: AsyncIterable<Uint8Array> },
): FastifyReply {
  const isAsked = reply.request.method !== "HEAD";
  const stream = Readable.from(isAsked ? bytes : [], { objectMode: false });
  stream.once("close", () => {
    hold.abort();
    hold.release();
  });
  sandbox(reply);
  reply.header("content-disposition", disposition(true, name));
  return reply.type("application/gzip").send(stream);
}

/**
 * Answers with a file that a task wrote, from `offset` or as a `Range` asks. A file that shrinks
 * meanwhile cuts the connection, since its length has been told.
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
  const part = partOf(reply, node.sizeBytes, file.offset);
  reply.header("content-length", part.end - part.start);
  if (reply.request.method === "HEAD") return reply.send(Readable.from([]));
  return reply.send(Readable.from(bytesOf(node, part.start, part.end), { objectMode: false }));
}

function disposition(isDownload: boolean, name: string): string {
  const encoded = encodeURIComponent(name.toWellFormed()).replaceAll("'", "%27");
  return `${isDownload ? "attachment" : "inline"}; filename*=UTF-8''${encoded}`;
}

/** Which bytes are asked for; sets status and headers of a range. @throws RANGE_OUTSIDE */
function partOf(
  reply: FastifyReply,
  sizeBytes: number,
  offset: number | undefined,
): { readonly start: number; readonly end: number } {
  if (offset !== undefined) return { start: Math.min(offset, sizeBytes), end: sizeBytes };
  const match = /^bytes=(\d{0,15})-(\d{0,15})$/.exec(reply.request.headers.range ?? "");
  // Several ranges, or another unit: the whole file is an allowed answer.
  if (match === null || (match[1] === "" && match[2] === "")) return { start: 0, end: sizeBytes };
  const [, first = "", last = ""] = match;
  const start = first === "" ? Math.max(0, sizeBytes - Number(last)) : Number(first);
  const end = first === "" || last === "" ? sizeBytes : Math.min(sizeBytes, Number(last) + 1);
  if (start >= end) {
    reply.header("content-range", `bytes */${sizeBytes}`);
    const sentence = `the file has ${sizeBytes} bytes, and none in that range; ask for others.`;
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
  throw new Error("the file has become shorter while it was read");
}
