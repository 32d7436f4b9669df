// Recognizes a backup by its content, so that a later one can leave it out.

import { constants, gunzipSync } from "node:zlib";

import { errnoOf } from "../core/errors.ts";
import { readTar } from "./read-tar.ts";

/** Enough for the first line's start, even after the longest file name that gzip stores. */
const headBytes = 1_024;
const firstLine = /^\{"kind":"header","format":\d+,"version":"[^"]*","at":\d+,"nodes":\[/;

/** Reads only the start of the file. A backup from the REST API is not compressed. */
export async function isBackup(chunks: AsyncIterable<Uint8Array>): Promise<boolean> {
  let head = Buffer.alloc(0);
  for await (const chunk of chunks) {
    head = Buffer.concat([head, chunk.subarray(0, headBytes - head.length)]);
    if (head.length === headBytes) break;
  }
  const isCompressed = head[0] === 0x1f && head[1] === 0x8b;
  return firstLine.test(isCompressed ? unzippedStart(head) : head.toString("latin1"));
}

function unzippedStart(head: Buffer): string {
  try {
    return gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH }).toString("latin1");
  } catch (error) {
    if (errnoOf(error).startsWith("Z_")) return "";
    throw error;
  }
}

/** Whether a file in this uncompressed tar file is a backup. @throws UPLOAD_INVALID */
export async function holdsBackup(tar: AsyncIterable<Uint8Array>): Promise<boolean> {
  for await (const entry of readTar(tar)) {
    if (entry.kind === "file" && (await isBackup(bytesOf(entry.pieces)))) return true;
  }
  return false;
}

async function* bytesOf(pieces: AsyncIterable<{ bytes: Uint8Array }>): AsyncGenerator<Uint8Array> {
  for await (const { bytes } of pieces) yield bytes;
}
