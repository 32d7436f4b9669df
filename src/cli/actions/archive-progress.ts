import { createGunzip } from "node:zlib";

import type { FetchedArchive } from "../../client/client.ts";
import { bytesText } from "../present/bytes.ts";
import { shareBar } from "../present/progress-bar.ts";
import { createProgress } from "../terminal/progress.ts";

/** Passes an archive on, and shows how much of it has come. */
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
 * How many bytes there are unzipped, with each chunk. They are unzipped for that alone: an archive
 * that is saved as it is has no other measure, and the node takes far longer to zip them.
 */
function createUnzippedCount(): (chunk: Uint8Array) => Promise<number> {
  let count = 0;
  const gunzip = createGunzip().on("data", (unzipped: Uint8Array) => (count += unzipped.length));
  // Whoever unpacks the archive says what is wrong with it.
  gunzip.on("error", () => undefined);
  return (chunk) => new Promise((resolve) => void gunzip.write(chunk, () => resolve(count)));
}
