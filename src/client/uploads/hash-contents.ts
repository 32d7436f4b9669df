import { createHash, webcrypto } from "node:crypto";

import { createPace } from "../../archive/pace.ts";
import { limits } from "../../core/limits.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { bytesOfAll } from "../../core/output/large-files.ts";
import type { Observer } from "../api/observer.ts";
import { cached } from "./file-cache.ts";
import { thisMachine } from "./settle.ts";
import type { Content } from "./sources.ts";

export type Hashed = Content & { readonly sha256: string };

/** The thread pool hashes or syncs the others while the main thread reads one. */
const hashesAtOnce = 3;

/** New content is read twice, to hash it and to send it, so that no copy of it is needed. */
export function hashAll(
  contents: readonly Content[],
  { onProgress, signal }: Observer,
  onHashed?: (content: Hashed, wasRead: boolean) => void,
): Promise<readonly Hashed[]> {
  const total = bytesOfAll(contents);
  const pace = createPace();
  const spareBuffers: Uint8Array<ArrayBuffer>[] = [];
  const machine = thisMachine();
  let done = 0;
  let turn: Promise<unknown> = Promise.resolve();

  /** Reads one content at a time, which spares a hard disk the seeks. */
  function readInTurn(content: Content, take: (chunk: Uint8Array) => void): Promise<unknown> {
    return (turn = turn.then(async () => {
      for await (const chunk of content.read()) {
        take(chunk);
        done += chunk.length;
        onProgress?.({ phase: "reading", done, total });
        await pace();
        signal?.throwIfAborted();
      }
    }));
  }

  async function hashOf(content: Content): Promise<string> {
    if (total < limits.largeBytes || content.sizeBytes >= limits.largeBytes) {
      const hash = createHash("sha256");
      await readInTurn(content, (chunk) => hash.update(chunk));
      return hash.digest("hex");
    }
    const whole = spareBuffers.pop() ?? Buffer.allocUnsafeSlow(limits.largeBytes);
    let filled = 0;
    await readInTurn(content, (chunk) => {
      whole.set(chunk, filled);
      filled += chunk.length;
    });
    const digest = await webcrypto.subtle.digest("SHA-256", whole.subarray(0, filled));
    spareBuffers.push(whole);
    return Buffer.from(digest).toString("hex");
  }

  return mapConcurrent(contents, hashesAtOnce, async (content) => {
    let isRead = false;
    function read(): Promise<string> {
      isRead = true;
      return hashOf(content);
    }
    const sha256 = await cached(content.layout, [...content.files.values()], read, machine);
    if (!isRead) done += content.sizeBytes;
    const hashed = { ...content, sha256 };
    onHashed?.(hashed, isRead);
    return hashed;
  });
}
