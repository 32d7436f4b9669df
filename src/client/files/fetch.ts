// Downloads that report their progress, and continue after a broken connection if they are large.

import { createGunzip } from "node:zlib";

import { freeBuffers } from "../../archive/free-buffers.ts";
import { limits } from "../../core/limits.ts";
import { fitsInRequest } from "../../core/output/exclude.ts";
import type { Observer } from "../api/observer.ts";
import { createPatience } from "./patience.ts";
import type { ArchiveOptions, ResultRequests, FetchedArchive } from "./results.ts";

type Bytes = AsyncIterable<Uint8Array>;

/** A task's tarball. Its checksum also shows whether a continued download fits together. */
export async function fetchArchive(
  client: ResultRequests,
  id: string,
  attempt: number | undefined,
  part: Omit<ArchiveOptions, "offset">,
  observer: Observer,
): Promise<Bytes> {
  const first = await client.archive(id, attempt, part);
  const rest = async (offset: number) =>
    (await client.archive(id, attempt, { ...part, offset })).bytes;
  const bytes = resuming(first.bytes, first.tarBytes ?? 0, rest, observer);
  return withProgress({ ...first, bytes }, observer);
}

/** For a caller that applies the filter itself if the node cannot. */
export function fetchForDirectory(
  client: ResultRequests,
  id: string,
  attempt: number | undefined,
  part: Omit<ArchiveOptions, "offset">,
  observer: Observer,
): Promise<Bytes> {
  const { exclude = [], environments: _environments, ...unfiltered } = part;
  // The patterns for a pack are longer than those that the user gave.
  const canFilter = !part.outputs && fitsInRequest(exclude);
  return fetchArchive(client, id, attempt, canFilter ? part : unfiltered, observer);
}

export async function* resuming(
  first: Bytes,
  sizeBytes: number,
  rest: (offset: number) => Promise<Bytes>,
  observer: Observer,
): AsyncGenerator<Uint8Array> {
  const retry = createPatience("the download", observer);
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
      await retry(error, offset);
    }
  }
}

/** Passes the bytes through and reports their progress. A tarball's size is known only unzipped. */
export async function* withProgress(
  { bytes, tarBytes, sizeBytes }: FetchedArchive & { readonly sizeBytes?: number },
  { onProgress }: Observer,
): AsyncGenerator<Uint8Array> {
  if (onProgress === undefined) return yield* bytes;
  const unzippedWith = createUnzippedCount();
  let received = 0;
  for await (const chunk of bytes) {
    received += chunk.length;
    const done = tarBytes === undefined ? received : await unzippedWith(chunk);
    onProgress({ phase: "downloading", done, total: tarBytes ?? sizeBytes });
    yield chunk;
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
