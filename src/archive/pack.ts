import { pipeline, Readable } from "node:stream";
import { createGzip } from "node:zlib";

import type { ArchiveEntry } from "./entry.ts";
import { omissionsFile, type Omissions } from "./omissions.ts";
import { blockBytes, padding, tarHeader } from "./tar-header.ts";

/**
 * Streams the entries as a tar.gz, in their order. The bytes are reproducible: times are fixed,
 * owners are 0, and modes keep only what the entries state. Packing starts at the first read, holds
 * only a few chunks in memory, and stops when the reader does. `omissions` is called after the last
 * entry, and its result is appended after the end-of-archive marker.
 */
export async function* packArchive(
  entries: AsyncIterable<ArchiveEntry>,
  omissions?: () => Omissions | undefined,
): AsyncGenerator<Uint8Array> {
  const zipped = createGzip();
  const tar = Readable.from(tarOf(entries, omissions), { objectMode: false });
  // Errors reach the reader through `zipped`.
  pipeline(tar, zipped, () => undefined);
  yield* zipped as AsyncIterable<Uint8Array>;
}

/** The same archive without compression. */
export async function* tarOf(
  entries: AsyncIterable<ArchiveEntry> | Iterable<ArchiveEntry>,
  omissions?: () => Omissions | undefined,
): AsyncGenerator<Uint8Array> {
  for await (const entry of entries) {
    yield tarHeader(entry);
    if (entry.kind !== "file" || entry.sizeBytes === 0) continue;
    yield* entry.read();
    yield padding(entry.sizeBytes);
  }
  yield new Uint8Array(2 * blockBytes);
  const omitted = omissions?.();
  if (omitted !== undefined) yield* tarOf([listOf(omitted)]);
}

function listOf(omissions: Omissions): ArchiveEntry {
  const content = Buffer.from(`${JSON.stringify(omissions)}\n`);
  return {
    kind: "file",
    path: omissionsFile,
    isExecutable: false,
    sizeBytes: content.length,
    read: () => Readable.from([content]),
  };
}
