import { createHash, type Hash } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";

import type { DataFile } from "../../../core/data/manifest.ts";
import type { TreeWriter } from "../../../ports/data-store.ts";
import { chunkBytes, statOf } from "./layout.ts";

/**
 * The large files that have arrived in part. They belong to a folder and not to a tree, so that a
 * `put` continues one although other files have changed since it was interrupted.
 */
export interface PartialFiles {
  heldBytes(folder: string, file: DataFile): number;
  /** Appends what is new in the chunks, and calls `place` with the path of the verified file. */
  append(
    folder: string,
    place: (path: string) => void,
    ...write: Parameters<TreeWriter["write"]>
  ): ReturnType<TreeWriter["write"]>;
  /** Deletes all of them, unless a tree in the folder is unfinished. */
  sweep(folder: string): void;
}

interface Part {
  readonly hash: Hash;
  bytes: number;
  isOver: boolean;
}

export function createPartialFiles(): PartialFiles {
  /** By path. */
  const parts = new Map<string, Promise<Part>>();

  function forget(path: string, part: Part): void {
    part.isOver = true;
    parts.delete(path);
  }

  /** Synchronous, so that a second sender of the file cannot come between. */
  function extend(path: string, part: Part, bytes: Uint8Array): void {
    try {
      fs.appendFileSync(path, bytes, { mode: 0o600 });
    } catch (error) {
      // A full disk may have taken some of the bytes.
      forget(path, part);
      throw error;
    }
    part.hash.update(bytes);
    part.bytes += bytes.length;
  }

  return {
    heldBytes(folder, file) {
      if (file.sizeBytes <= chunkBytes) return 0;
      // A frame must have a byte left to complete the file.
      return Math.min(statOf(pathOf(folder, file))?.size ?? 0, file.sizeBytes - 1);
    },
    async append(folder, place, file, offset, chunks) {
      const path = pathOf(folder, file);
      const reading = parts.get(path) ?? readPart(path);
      parts.set(path, reading);
      const part = await reading;
      let position = offset;
      for await (const chunk of chunks) {
        if (part.isOver || position > part.bytes) break;
        extend(path, part, chunk.subarray(part.bytes - position));
        position += chunk.length;
        if (part.bytes < file.sizeBytes) continue;
        forget(path, part);
        const isRight =
          part.hash.digest("hex") === file.sha256 && statOf(path)?.size === part.bytes;
        if (isRight) place(path);
        else fs.rmSync(path);
        return isRight ? "stored" : "mismatch";
      }
      return "incomplete";
    },
    sweep(folder) {
      const names = new Set(fs.readdirSync(folder));
      const isUnfinished = (name: string): boolean =>
        name.endsWith(".manifest") && !names.has(name.replace(/manifest$/, "whole"));
      if ([...names].some(isUnfinished)) return;
      for (const name of [...names].filter((each) => each.endsWith(".part"))) {
        parts.delete(join(folder, name));
        fs.rmSync(join(folder, name));
      }
    },
  };
}

function pathOf(folder: string, { sha256 }: DataFile): string {
  return join(folder, `${sha256}.part`);
}

/** If it cannot be read to its end, the whole file gets another hash, and starts over. */
async function readPart(path: string): Promise<Part> {
  const part = { hash: createHash("sha256"), bytes: 0, isOver: false };
  await fs
    .createReadStream(path, { highWaterMark: chunkBytes })
    .forEach((chunk: Buffer) => {
      part.hash.update(chunk);
      part.bytes += chunk.length;
    })
    .catch(() => {});
  return part;
}
