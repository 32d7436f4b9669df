import { open, readdir, rename, rm, type FileHandle } from "node:fs/promises";
import { join } from "node:path";

import { makeDirectory, whyUnusable } from "../../archive/make-directory.ts";
import { unpackArchive, type Unpacked } from "../../archive/unpack.ts";
import { BlanketError } from "../../core/errors.ts";
import { invalidFlag } from "../flags/read-flag.ts";

/** Asks for the bytes; only once there is a place for them. */
type Ask = () => Promise<AsyncIterable<Uint8Array>>;

/** Whether a place for results is a file that keeps the archive as it is. */
export function isArchiveName(place: string): boolean {
  return /\.(?:tar\.gz|tgz)$/i.test(place);
}

/** Writes the bytes as they are, all or none. @throws COMMAND_INVALID, DOWNLOAD_FAILED */
export async function saveFile(ask: Ask, path: string): Promise<void> {
  const part = `${path}.part`;
  const handle = await openNew(part);
  try {
    try {
      for await (const chunk of await ask()) await handle.appendFile(chunk);
    } finally {
      await handle.close();
    }
    await rename(part, path);
  } catch (error) {
    await rm(part, { force: true });
    throw failed(path, error);
  }
}

async function openNew(path: string): Promise<FileHandle> {
  try {
    return await open(path, "w");
  } catch (error) {
    throw unusable(path, error);
  }
}

/**
 * Unpacks into a directory that is new or empty, so that nothing of the user's is ever replaced;
 * all or nothing. @throws COMMAND_INVALID, DOWNLOAD_FAILED
 */
export async function saveDirectory(ask: Ask, directory: string): Promise<Unpacked> {
  const isThere = await makeEmptyDirectory(directory);
  try {
    return await unpackArchive(await ask(), directory);
  } catch (error) {
    // It was empty: all that is in it came from here.
    for (const name of await readdir(directory))
      await rm(join(directory, name), { recursive: true });
    if (!isThere) await rm(directory, { recursive: true });
    throw failed(directory, error);
  }
}

/** Whether it was there. @throws COMMAND_INVALID where it holds anything, or can't be made */
export async function makeEmptyDirectory(directory: string): Promise<boolean> {
  let isThere: boolean;
  let names: readonly string[];
  try {
    isThere = !(await makeDirectory(directory));
    names = await readdir(directory);
  } catch (error) {
    throw unusable(directory, error);
  }
  if (names.length === 0) return isThere;
  throw invalidFlag("DIR", directory, "it holds files already, so name a new or empty directory");
}

function unusable(place: string, error: unknown): BlanketError {
  return invalidFlag("DIR", place, `${whyUnusable(error)}, so name another place`);
}

function failed(place: string, error: unknown): BlanketError {
  if (error instanceof BlanketError && error.code !== "UPLOAD_INVALID") return error;
  const why = error instanceof Error ? error.message : String(error);
  return new BlanketError(
    "DOWNLOAD_FAILED",
    `${place} could not be fetched whole, and nothing was kept of it (${why}); try again.`,
    { place },
    error,
  );
}
