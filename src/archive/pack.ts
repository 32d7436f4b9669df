import { Readable } from "node:stream";

import { skipBytes } from "../core/bytes.ts";
import type { ArchiveEntry } from "./entry.ts";
import { gzipped } from "./gzip.ts";
import { omissionsFile, type Omissions } from "./omissions.ts";
import { blockBytes, headerBytesOf, padding, paddingBytes, tarHeader } from "./tar-header.ts";

/**
 * Streams the entries as a tar.gz, in their order. The bytes are reproducible: owners are 0, and
 * times and modes are only what the entries state. Packing starts at the first read, holds
 * only a few chunks in memory, and stops when the reader does. `omissions` is called after the last
 * entry, and its result is appended after the end-of-archive marker.
 */
export function packArchive(
  entries: AsyncIterable<ArchiveEntry>,
  omissions?: () => Omissions | undefined,
): AsyncGenerator<Uint8Array> {
  return gzipped(tarOf(entries, omissions));
}

/** An uncompressed archive from byte `start`. It does not read the files before that. */
export async function* tarFrom(
  entries: readonly ArchiveEntry[],
  start = 0,
): AsyncGenerator<Uint8Array> {
  let [skipped, left] = [0, start];
  for (const entry of start === 0 ? [] : entries) {
    if (left < tarBytesOf(entry)) break;
    left -= tarBytesOf(entry);
    skipped += 1;
  }
  const rest = entries.slice(skipped);
  const [first] = rest;
  if (first?.kind === "file") {
    const inside = Math.max(0, Math.min(first.sizeBytes, left - tarHeader(first).length));
    rest[0] = { ...first, read: () => first.read(inside) };
    left -= inside;
  }
  yield* skipBytes(tarOf(rest), left);
}

/** The size of an entry in an archive. */
export function tarBytesOf(entry: ArchiveEntry): number {
  const content = entry.kind === "file" ? entry.sizeBytes : 0;
  return headerBytesOf(entry) + content + paddingBytes(content);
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
