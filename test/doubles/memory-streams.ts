import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { unpackArchive } from "../../src/archive/unpack.ts";
import { BlanketError } from "../../src/core/errors.ts";
import type { ExpectedBlob } from "../../src/ports/files.ts";
import { joined } from "./memory-directory.ts";

/** The bytes of an upload. `partial` keeps those of a transfer that breaks off. */
export async function received(
  partial: Map<string, Uint8Array>,
  chunks: AsyncIterable<Uint8Array>,
  bytesMax: number,
  expected: ExpectedBlob | undefined,
): Promise<Uint8Array> {
  const { offset = 0, sha256: wanted, name = wanted ?? "" } = expected ?? {};
  const begun = (partial.get(name) ?? new Uint8Array()).subarray(0, offset);
  if (begun.length < offset)
    throw new BlanketError("UPLOAD_INVALID", "the upload has not got that far.");
  const parts = [begun];
  let sizeBytes = begun.length;
  try {
    for await (const chunk of chunks) {
      sizeBytes += chunk.length;
      if (sizeBytes > bytesMax) {
        const message = `an upload has at most ${bytesMax} bytes.`;
        throw new BlanketError("UPLOAD_TOO_LARGE", message, { bytesMax });
      }
      parts.push(chunk.slice());
    }
  } catch (error) {
    if (expected !== undefined) partial.set(name, joined(parts));
    throw error;
  }
  partial.delete(name);
  return joined(parts);
}

/** The regular files of a tarball. */
export async function unpacked(archive: AsyncIterable<Uint8Array>) {
  const directory = mkdtempSync(join(tmpdir(), "blanket-unpack-"));
  try {
    await unpackArchive(archive, directory);
    return readdirSync(directory, { recursive: true, encoding: "utf8" })
      .filter((path) => statSync(join(directory, path)).isFile())
      .map((path) => [path, new Uint8Array(readFileSync(join(directory, path)))] as const);
  } finally {
    rmSync(directory, { recursive: true });
  }
}
