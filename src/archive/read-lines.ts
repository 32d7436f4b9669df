import { createReadStream } from "node:fs";
import { pipeline } from "node:stream";
import { constants, createGunzip } from "node:zlib";

import { BlanketError } from "../core/errors.ts";
import { limits } from "../core/limits.ts";

/** Splits a byte stream into lines, skipping empty ones. @throws UPLOAD_INVALID */
export async function* readLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const rest = yield* endedLines(chunks);
  if (rest !== "") yield rest;
}

/** Yields the complete lines, and returns the text after the last newline. */
async function* endedLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string, string> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const chunk of chunks) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
    rest = lines.pop() ?? "";
    yield* lines.filter((line) => line !== "");
    if (rest.length > limits.bodyBytesMax) throw tooLong();
  }
  return rest;
}

/**
 * Reads the lines of a plain or gzipped (`.gz`) file. A crash may have truncated a gzipped file, so
 * its incomplete last line is ignored.
 */
export async function* readLinesOf(path: string): AsyncGenerator<string> {
  const file = createReadStream(path);
  if (!path.endsWith(".gz")) return yield* readLines(file as AsyncIterable<Uint8Array>);
  // With Z_SYNC_FLUSH, truncation is not an error. An error would discard unread lines.
  const unzipped = createGunzip({ finishFlush: constants.Z_SYNC_FLUSH });
  // Errors reach the reader through `unzipped`.
  pipeline(file, unzipped, () => undefined);
  yield* endedLines(unzipped as AsyncIterable<Uint8Array>);
}

function tooLong(): BlanketError {
  return new BlanketError(
    "UPLOAD_INVALID",
    "the input is not a task export (a line is too long); use the output of `blanket export`.",
  );
}
