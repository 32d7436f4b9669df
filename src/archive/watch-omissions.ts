import { PassThrough } from "node:stream";

import { BlanketError } from "../core/errors.ts";
import { createOmissionList, type Omissions } from "./omissions.ts";
import { readTarball } from "./read-tar.ts";

/** Reads the list of omissions from a tarball that is saved without being unpacked. */
export interface OmissionWatch {
  /** Yields the tarball unchanged. @throws DOWNLOAD_FAILED if it is damaged */
  through(tarball: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>;
  /** Valid once the tarball has been read to its end. */
  result(): Omissions | undefined;
}

export function watchOmissions(): OmissionWatch {
  const list = createOmissionList();

  async function scan(copy: PassThrough): Promise<void> {
    for await (const entry of readTarball(copy)) {
      if (entry.kind === "omissions") list.addAll(entry.omissions);
    }
  }

  return {
    result: list.result,
    async *through(tarball) {
      const copy = new PassThrough();
      let damage: Error | undefined;
      let wake: (() => void) | undefined;
      const scanned = scan(copy).catch((error: Error) => {
        damage = error;
        wake?.();
      });
      try {
        for await (const chunk of tarball) {
          if (damage !== undefined) break;
          await new Promise<void>((resolve) => {
            wake = resolve;
            copy.write(chunk, () => resolve());
          });
          yield chunk;
        }
        copy.end();
        await scanned;
      } finally {
        copy.destroy();
      }
      if (damage !== undefined)
        throw new BlanketError("DOWNLOAD_FAILED", damage.message, {}, damage);
    },
  };
}
