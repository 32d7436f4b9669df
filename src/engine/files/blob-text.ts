import type { StoredBlob } from "../../ports/files.ts";
import type { EnginePorts } from "../base/ports.ts";

type BlobPorts = Pick<EnginePorts, "files">;

/** Reads a blob that is on this node into memory. @throws STORE_UNAVAILABLE */
export function readWholeBlob({ files }: BlobPorts, sha256: string): Promise<Uint8Array> {
  return readWhole(files.readBlob(sha256));
}

export async function readWhole(source: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of source) chunks.push(chunk);
  return joinChunks(chunks);
}

export function joinChunks(chunks: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(chunks.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const chunk of chunks) {
    whole.set(chunk, offset);
    offset += chunk.length;
  }
  return whole;
}

/** Stores text on this node as a UTF-8 blob. @throws STORE_UNAVAILABLE */
export function storeText({ files }: BlobPorts, text: string): Promise<StoredBlob> {
  const bytes = new TextEncoder().encode(text);
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield bytes;
  }
  return files.storeBlob(chunks(), bytes.length);
}
