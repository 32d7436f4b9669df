import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";

import { BlanketError } from "../core/errors.ts";
import { limits } from "../core/limits.ts";
import type { FileReference } from "../core/spec/file-reference.ts";
import type { ArchiveEntry } from "./entry.ts";
import { localAccessOf } from "./local-script.ts";
import { tarOf } from "./pack.ts";

/** An upload and its content. The receiver must check the hash, because the files may change. */
export interface BundlePart extends FileReference {
  read(): AsyncIterable<Uint8Array>;
}

/**
 * Turns files, given by their destination, into uploads: one for each if there are few, or else one
 * tar file. Equal files give equal uploads. @throws UPLOAD_INVALID
 */
export async function bundleFiles(
  files: ReadonlyMap<string, string>,
): Promise<readonly BundlePart[]> {
  const sorted = [...files].toSorted(([a], [b]) => (a < b ? -1 : 1));
  const entries = await Promise.all(sorted.map(([path, source]) => entryOf(path, source)));
  if (entries.length > limits.singleIncludesMax) {
    return [await measured({ path: ".", unpack: true, read: () => tarOf(entries) })];
  }
  return Promise.all(
    entries.map(({ path, isExecutable, closedBits, read }) =>
      measured({
        path,
        read,
        ...(isExecutable && { executable: true }),
        ...(closedBits ? { private: true } : {}),
      }),
    ),
  );
}

async function entryOf(path: string, source: string): Promise<ArchiveEntry & { kind: "file" }> {
  const { size, mode } = await stat(source).catch((error: unknown) => {
    throw unreadable(source, error);
  });
  async function* read(): AsyncGenerator<Uint8Array> {
    let sizeBytes = 0;
    try {
      for await (const chunk of createReadStream(source) as AsyncIterable<Uint8Array>) {
        sizeBytes += chunk.length;
        if (sizeBytes > size) break;
        yield chunk;
      }
    } catch (error) {
      throw unreadable(source, error);
    }
    if (sizeBytes === size) return;
    const message = `${source} changed while it was read; try again when nothing writes to it.`;
    throw new BlanketError("UPLOAD_INVALID", message, { path: source });
  }
  return { kind: "file", path, ...localAccessOf(source, mode), sizeBytes: size, read };
}

function unreadable(path: string, error: unknown): BlanketError {
  const { code = "error" } = error as NodeJS.ErrnoException;
  const message = `cannot read ${path} (${code}); make it readable, or leave it out.`;
  return new BlanketError("UPLOAD_INVALID", message, { path }, error);
}

async function measured(part: Omit<BundlePart, "sha256" | "sizeBytes">): Promise<BundlePart> {
  const hash = createHash("sha256");
  let sizeBytes = 0;
  for await (const chunk of part.read()) {
    hash.update(chunk);
    sizeBytes += chunk.length;
  }
  return { ...part, sha256: hash.digest("hex"), sizeBytes };
}
