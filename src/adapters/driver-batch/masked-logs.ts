// A compute host has only a shell, which cannot mask secrets. So a command that has any writes to
// its private state directory, and the daemon copies from there to the logs.

import { constants } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";

import { undefinedIf } from "../../core/errors.ts";
import { createMasker, formsToMask } from "../../core/log/masker.ts";

/** Copies what is new. The last call also writes the bytes that might have begun a secret. */
export type CopyLog = (isLast: boolean) => Promise<void>;

const chunkBytes = 2 ** 20;
/** A chatty command must not keep its own lease from being renewed. */
const chunksPerCallMax = 16;

/** A later daemon starts again from the first byte, and overwrites the log with the same bytes. */
export function createLogCopy(from: string, to: string, secrets: readonly string[]): CopyLog {
  const masker = createMasker(secrets.flatMap(formsToMask));
  let [read, written] = [0, 0];
  /** Survives a failed write, because the masker cannot go back. */
  let pending: Uint8Array = new Uint8Array(0);

  async function flush(log: FileHandle): Promise<void> {
    while (pending.length > 0) {
      const { bytesWritten } = await log.write(pending, 0, pending.length, written);
      [pending, written] = [pending.subarray(bytesWritten), written + bytesWritten];
    }
  }

  async function copy(source: FileHandle, log: FileHandle, isLast: boolean): Promise<void> {
    await flush(log);
    for (let left = isLast ? Infinity : chunksPerCallMax; left > 0; left -= 1) {
      const size = Math.min(chunkBytes, (await source.stat()).size - read);
      if (size <= 0) break;
      const { buffer, bytesRead } = await source.read(Buffer.alloc(size), 0, size, read);
      if (bytesRead === 0) break;
      [pending, read] = [masker.push(buffer.subarray(0, bytesRead)), read + bytesRead];
      await flush(log);
    }
    if (!isLast) return;
    pending = masker.end();
    await flush(log);
  }

  return async (isLast) => {
    const source = await open(from).catch(undefinedIf("ENOENT"));
    if (source === undefined) return;
    let log: FileHandle | undefined;
    try {
      log = await open(to, constants.O_WRONLY | constants.O_CREAT);
      await copy(source, log, isLast);
    } finally {
      await Promise.all([source.close(), log?.close()]);
    }
  };
}
