import { PassThrough } from "node:stream";

import { BlanketError } from "../core/errors.ts";
import { createOmissionList, type Omissions } from "./omissions.ts";
import { readTarball, type Tarball } from "./read-tar.ts";

/** Reads the list of omissions from a tarball that is saved without being unpacked. */
export interface OmissionWatch {
  /** Yields the tarball unchanged. @throws DOWNLOAD_FAILED if it is damaged */
  through(tarball: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>;
  /** For a tarball that is in memory. @throws DOWNLOAD_FAILED if it is damaged */
  read(tarball: Uint8Array): Promise<void>;
  /** Valid once the tarball has been read to its end. */
  result(): Omissions | undefined;
}

/** A tarball that ends within this size is read in memory. */
const smallBytesMax = 16 * 1024;

export function watchOmissions(): OmissionWatch {
  const list = createOmissionList();

  async function scan(tarball: Tarball): Promise<void> {
    for await (const entry of readTarball(tarball)) {
      if (entry.kind === "omissions") list.addAll(entry.omissions);
    }
  }

  const read = (tarball: Uint8Array) =>
    scan(tarball).catch((error: Error) => Promise.reject(damaged(error)));

  return {
    result: list.result,
    read,
    async *through(tarball) {
      const start: Uint8Array[] = [];
      let sizeBytes = 0;
      let copy: Copy | undefined;
      try {
        for await (const chunk of tarball) {
          sizeBytes += chunk.length;
          start.push(chunk);
          if (sizeBytes <= smallBytesMax) continue;
          copy ??= scannedCopy(scan);
          for (const held of start.splice(0)) {
            await copy.write(held);
            yield held;
          }
        }
        if (copy !== undefined) return await copy.end();
        const whole = Buffer.concat(start);
        await read(whole);
        yield whole;
      } finally {
        copy?.destroy();
      }
    },
  };
}

type Copy = ReturnType<typeof scannedCopy>;

/** `write` and `end` throw if the scan has failed. */
function scannedCopy(scan: (copy: PassThrough) => Promise<void>) {
  const copy = new PassThrough();
  let damage: Error | undefined;
  let wake: (() => void) | undefined;
  const scanned = scan(copy).catch((error: Error) => {
    damage = error;
    wake?.();
  });
  return {
    async write(chunk: Uint8Array): Promise<void> {
      if (damage !== undefined) throw damaged(damage);
      await new Promise<void>((resolve) => {
        wake = resolve;
        copy.write(chunk, () => resolve());
      });
    },
    async end(): Promise<void> {
      copy.end();
      await scanned;
      if (damage !== undefined) throw damaged(damage);
    },
    destroy: () => void copy.destroy(),
  };
}

function damaged(cause: Error): BlanketError {
  return new BlanketError("DOWNLOAD_FAILED", cause.message, {}, cause);
}
