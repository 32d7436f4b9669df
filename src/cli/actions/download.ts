// Downloads that show their progress, and continue after a broken connection if they are large.

import { createGunzip } from "node:zlib";

import { freeBuffers } from "../../archive/free-buffers.ts";
import type { Client, FetchedArchive } from "../../client/client.ts";
import { limits } from "../../core/limits.ts";
import type { ArchivePart } from "../../core/task/results.ts";
import { hasCode } from "../connect/failures.ts";
import { createProgress } from "../terminal/progress.ts";
import { createPatience } from "./patience.ts";
import { createMeter } from "./transfer-progress.ts";

type Bytes = AsyncIterable<Uint8Array>;

/** A task's tarball. Its checksum also shows whether a continued download fits together. */
export async function fetchArchive(
  client: Client,
  id: string,
  attempt?: number,
  part: Omit<ArchivePart, "offset"> = {},
): Promise<FetchedArchive> {
  const first = await client.archive(id, attempt, part).catch((error: unknown) => {
    if (!part.have || !hasCode(error, "FEATURE_UNSUPPORTED")) throw error;
  });
  if (first === undefined)
    return fetchArchive(client, id, attempt, { changed: part.changed === true });
  const rest = async (offset: number) =>
    (await client.archive(id, attempt, { ...part, offset })).bytes;
  return { ...first, bytes: resuming(first.bytes, first.tarBytes ?? 0, rest) };
}

export async function* resuming(
  first: Bytes,
  sizeBytes: number,
  rest: (offset: number) => Promise<Bytes>,
): AsyncGenerator<Uint8Array> {
  const patience = createPatience("the download");
  let offset = 0;
  for (let bytes: Bytes | undefined = first; ; bytes = undefined) {
    try {
      for await (const chunk of bytes ?? (await rest(offset))) {
        offset += chunk.length;
        freeBuffers(chunk);
        yield chunk;
      }
      return;
    } catch (error) {
      if (Math.max(offset, sizeBytes) < limits.largeBytes) throw error;
      await patience(error, offset);
    }
  }
}

/** Passes the bytes through and shows their progress. A tarball's size is known only unzipped. */
export async function* withProgress(
  { bytes, tarBytes, sizeBytes }: FetchedArchive & { readonly sizeBytes?: number },
  what: string,
): AsyncGenerator<Uint8Array> {
  const progress = createProgress();
  if (!progress.isShown) return yield* bytes;
  const totalBytes = tarBytes ?? sizeBytes;
  const show = createMeter(progress, totalBytes === undefined ? `${what}:` : "", totalBytes);
  const unzippedWith = createUnzippedCount();
  let received = 0;
  try {
    for await (const chunk of bytes) {
      received += chunk.length;
      show(tarBytes === undefined ? received : await unzippedWith(chunk));
      yield chunk;
    }
  } finally {
    progress.end();
  }
}

function createUnzippedCount(): (chunk: Uint8Array) => Promise<number> {
  let count = 0;
  const gunzip = createGunzip({ chunkSize: 256 * 1024 });
  gunzip.on("data", (unzipped: Uint8Array) => (count += unzipped.length));
  // The code that unpacks the tarball reports corruption.
  gunzip.on("error", () => undefined);
  return (chunk) =>
    new Promise((resolve) => {
      // A write that fails never calls back.
      const done = (): void => resolve(gunzip.off("close", done) && count);
      gunzip.once("close", done).write(chunk, done);
    });
}
