// Writes that keep a file's holes and its modification time.

import { constants, ftruncateSync, futimesSync, lutimesSync, write, writeSync } from "node:fs";
import { copyFile, open, stat } from "node:fs/promises";
import { promisify } from "node:util";

import { errnoOf } from "../core/errors.ts";
import { utimeOf } from "../core/output/file-times.ts";
import { isSparse, type Piece, withoutZeros } from "../core/output/holes.ts";
import { freeBuffers } from "./free-buffers.ts";

/** A larger file is written in the thread pool, where a slow disk stops nothing else. */
const blockingBytesMax = 64 * 1024;
const chunkBytes = 256 * 1024;

const writeAsync = promisify(write);

/** Fills a new, empty file. Gaps between the pieces and blocks of zeros become holes. */
export async function writePieces(
  file: number,
  pieces: AsyncIterable<Piece>,
  sizeBytes: number,
): Promise<void> {
  let end = 0;
  for await (const piece of pieces) {
    for (const { offset, bytes } of withoutZeros(piece)) {
      for (let done = 0; done < bytes.length;) {
        const rest = [file, bytes, done, bytes.length - done, offset + done] as const;
        if (sizeBytes <= blockingBytesMax) done += writeSync(...rest);
        else done += (await writeAsync(...rest)).bytesWritten;
      }
      end = offset + bytes.length;
    }
  }
  if (end !== sizeBytes) ftruncateSync(file, sizeBytes);
}

/** Like `copyFile`, which fills holes. */
export async function copyWithHoles(from: string, to: string): Promise<void> {
  const found = await stat(from);
  if (!isSparse(found)) return copyFile(from, to, constants.COPYFILE_FICLONE);
  const copy = await open(to, "w");
  try {
    await copy.chmod(found.mode);
    await writePieces(copy.fd, piecesOf(from), found.size);
  } finally {
    await copy.close();
  }
}

async function* piecesOf(path: string): AsyncGenerator<Piece> {
  const file = await open(path);
  let offset = 0;
  for await (const bytes of file.createReadStream({ highWaterMark: chunkBytes })) {
    yield { offset, bytes };
    offset += bytes.length;
    freeBuffers(bytes);
  }
}

/** Network shares and FAT disks may refuse, and so does a directory of another user. */
const timeRefusals: ReadonlySet<string> = new Set(["EPERM", "EACCES", "ENOTSUP", "ENOSYS"]);

/** Takes a descriptor, or a path whose last link is not followed. Returns false if refused. */
export function setModifiedAt(file: number | Buffer | string, modifiedAt: number): boolean {
  const time = utimeOf(modifiedAt);
  try {
    if (typeof file === "number") futimesSync(file, time, time);
    else lutimesSync(file, time, time);
    return true;
  } catch (error) {
    if (timeRefusals.has(errnoOf(error))) return false;
    throw error;
  }
}
