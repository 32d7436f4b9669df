import { createHash } from "node:crypto";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";

import { createPace } from "../../archive/pace.ts";
import { manifestHeader, manifestLine } from "../../core/data/manifest.ts";
import { limits } from "../../core/limits.ts";
import type { Observer } from "../api/observer.ts";
import { cached } from "../uploads/file-cache.ts";
import { type LocalFile, readUnchanged, readUnchangedInto } from "../uploads/local-file.ts";
import { type Machine, settle, thisMachine } from "../uploads/settle.ts";
import { openHashList } from "./hash-list.ts";
import type { Source } from "./scan.ts";

export interface HashedSource extends Source {
  /** Compressed with gzip. */
  readonly manifest: Uint8Array;
  sha256At(index: number): string;
}

const hashBytes = 32;
const smallBytesMax = 256 * 1024;
const batchChars = 64 * 1024;

export function sha256Of(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}

/** Returns a function that reads and hashes one file at a time, and reports the progress. */
export function createHasher({ onProgress, signal }: Observer, total?: number) {
  const pace = createPace();
  const scratch = Buffer.allocUnsafeSlow(smallBytesMax + 1);
  let done = 0;

  async function advance(bytes: number): Promise<void> {
    done += bytes;
    onProgress?.({ phase: "reading", done, total });
    await pace();
    signal?.throwIfAborted();
  }

  async function hash(file: LocalFile): Promise<string> {
    const { size } = file.seen;
    // Only `readUnchanged` notices that a file of size 0 has content.
    if (size > 0 && size <= smallBytesMax) {
      readUnchangedInto(file, scratch, 0);
      await advance(size);
      return sha256Of(scratch.subarray(0, size));
    }
    const state = createHash("sha256");
    for await (const chunk of readUnchanged(file.path, file.seen)) {
      state.update(chunk);
      await advance(chunk.length);
    }
    return state.digest("hex");
  }

  /** A large file has its own entry in the cache, which no interruption can lose. */
  async function hashLarge(file: LocalFile, machine?: Machine): Promise<string> {
    const before = done;
    const sha256 = await cached("data", [file], () => hash(file), machine);
    await advance(before + file.seen.size - done);
    return sha256;
  }

  return { hash, hashLarge, skip: advance };
}

/** Hashes the files that the cache does not know. @throws UPLOAD_INVALID if one changes */
export async function hashSource(source: Source, observer: Observer): Promise<HashedSource> {
  const hasher = createHasher(observer, source.bytes);
  const list = openHashList(source.root);
  const usual = thisMachine();
  const writeBackMs = usual.writeBackMs();
  const machine = { ...usual, writeBackMs: () => writeBackMs };
  const hashes = Buffer.alloc(hashBytes * source.paths.length);
  const ofNothing = sha256Of(new Uint8Array());

  async function hashOf(path: string, file: LocalFile): Promise<string> {
    if (file.seen.size >= limits.largeBytes) return hasher.hashLarge(file, machine);
    if (list === undefined) return hasher.hash(file);
    const known = list.find(path, file.seen);
    if (known !== undefined) await hasher.skip(file.seen.size);
    const isSettled = known !== undefined || (await settle([file], machine).catch(() => false));
    const sha256 = known ?? (await hasher.hash(file));
    if (isSettled) list.keep(path, file.seen, sha256);
    return sha256;
  }

  async function* lines(): AsyncGenerator<string> {
    let batch = manifestHeader;
    for (const [index, path] of source.paths.entries()) {
      const file = source.at(index);
      const sha256 = file === undefined ? ofNothing : await hashOf(path, file);
      hashes.write(sha256, hashBytes * index, "hex");
      const isExecutable = file?.isExecutable ?? false;
      batch += manifestLine({ path, sizeBytes: file?.seen.size ?? 0, isExecutable, sha256 });
      if (batch.length < batchChars) continue;
      yield batch;
      batch = "";
    }
    yield batch;
  }

  const manifest = await pipeline(lines, createGzip(), buffer).finally(() => list?.save());
  const sha256At = (index: number) =>
    hashes.toString("hex", hashBytes * index, hashBytes * (index + 1));
  return { ...source, manifest, sha256At };
}
