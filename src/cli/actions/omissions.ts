import { PassThrough } from "node:stream";

import { createOmissionList, type Omissions } from "../../archive/omissions.ts";
import { readTarball } from "../../archive/read-tar.ts";
import { BlanketError } from "../../core/errors.ts";
import { countText } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { say } from "../terminal/terminal.ts";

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

/** Names each omission on stderr. `source` says whose files these are. */
export function sayOmissions(source: string, omissions: Omissions | undefined): void {
  if (omissions === undefined) return;
  const { named, count } = omissions;
  for (const { path, reason } of named) say(harmless(`${source}: left out ${path}: ${reason}`));
  if (count > named.length) say(`${source}: left out ${countText(count - named.length)} more`);
}

/** Names each omission on stderr. @throws DOWNLOAD_FAILED if any content is missing */
export function reportOmissions(source: string, omissions: Omissions | undefined): void {
  sayOmissions(source, omissions);
  if (omissions === undefined || omissions.lost === 0) return;
  throw new BlanketError(
    "DOWNLOAD_FAILED",
    `the download is incomplete: ${lossText(omissions)}; the rest was saved.`,
    { lost: omissions.lost },
  );
}

export function lossText({ lost }: Omissions): string {
  return `${countText(lost)} ${lost === 1 ? "file or directory was" : "files or directories were"} left out`;
}
