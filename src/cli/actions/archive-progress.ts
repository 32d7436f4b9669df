import { createGunzip } from "node:zlib";

import type { FetchedArchive } from "../../client/client.ts";
import { bytesText } from "../../core/bytes.ts";
import { shareBar } from "../present/progress-bar.ts";
import { createProgress } from "../terminal/progress.ts";

/** Passes the tarball through and shows download progress. */
export async function* withProgress(
  { bytes, tarBytes }: FetchedArchive,
  what: string,
): AsyncGenerator<Uint8Array> {
  const progress = createProgress();
  if (!progress.isShown) return yield* bytes;
  const unzippedWith = createUnzippedCount();
  let received = 0;
  try {
    for await (const chunk of bytes) {
      received += chunk.length;
      if (tarBytes === undefined) progress.tell(`${what}: ${bytesText(received)}`);
      else {
        const unzipped = await unzippedWith(chunk);
        const note = `${bytesText(unzipped)} of ${bytesText(tarBytes)}`;
        progress.tell(shareBar(unzipped, tarBytes, note));
      }
      yield chunk;
    }
  } finally {
    progress.end();
  }
}

/**
 * Counts decompressed bytes, because the node reports only the uncompressed size. Decompressing
 * just for this is cheap compared with the node's compression.
 */
function createUnzippedCount(): (chunk: Uint8Array) => Promise<number> {
  let count = 0;
  const gunzip = createGunzip().on("data", (unzipped: Uint8Array) => (count += unzipped.length));
  // The code that unpacks the tarball reports corruption.
  gunzip.on("error", () => undefined);
  return (chunk) => new Promise((resolve) => void gunzip.write(chunk, () => resolve(count)));
}
