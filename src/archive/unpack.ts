import { mkdir, open, symlink, type FileHandle } from "node:fs/promises";
import { dirname, join, posix, resolve } from "node:path";
import { pipeline, Readable } from "node:stream";
import { createGunzip } from "node:zlib";

import { BlanketError } from "../core/errors.ts";
import { limits } from "../core/limits.ts";
import { innerLinkTarget } from "./inner-link.ts";
import { readTar, type TarEntry } from "./read-tar.ts";

export interface Unpacked {
  readonly files: number;
  readonly bytes: number;
  /** Skipped entries: paths that escape the directory, special files and duplicates. */
  readonly leftOut: number;
}

interface State {
  /** Absolute. */
  readonly directory: string;
  /** Links are created last, so that nothing is ever written through one. */
  readonly links: Map<string, string>;
  files: number;
  bytes: number;
  leftOut: number;
}

/**
 * Unpacks a tar.gz into a new or empty directory that has no other writer. For any input, nothing
 * is created outside the directory, no link points outside it, and no file gets special permission
 * bits. An error leaves the files unpacked so far.
 * @throws UPLOAD_INVALID if the archive is truncated or invalid
 */
export async function unpackArchive(
  archive: AsyncIterable<Uint8Array>,
  directory: string,
): Promise<Unpacked> {
  const state: State = {
    directory: resolve(directory),
    links: new Map(),
    files: 0,
    bytes: 0,
    leftOut: 0,
  };
  await mkdir(directory, { recursive: true });
  for await (const entry of entriesOf(archive)) {
    if (!(await unlessInTheWay(place(state, entry)))) state.leftOut += 1;
  }
  for (const [path, target] of state.links) {
    if (!(await unlessInTheWay(makeLink(state, path, target)))) state.leftOut += 1;
  }
  const { files, bytes, leftOut } = state;
  return { files, bytes, leftOut };
}

async function* entriesOf(archive: AsyncIterable<Uint8Array>): AsyncGenerator<TarEntry> {
  const unzipped = createGunzip();
  // Errors reach the reader through `unzipped`.
  pipeline(Readable.from(archive, { objectMode: false }), unzipped, () => undefined);
  try {
    yield* readTar(unzipped as AsyncIterable<Uint8Array>);
  } catch (error) {
    throw damageOf(error) ?? error;
  }
}

/** Recognizes tar and zlib errors. An error with any other code comes from the source stream. */
function damageOf(error: unknown): BlanketError | undefined {
  if (!(error instanceof Error)) return undefined;
  if ("code" in error && !String(error.code).startsWith("Z_")) return undefined;
  const sentence = `the archive is truncated or is not a valid tar.gz file (${error.message}); send it again.`;
  return new BlanketError("UPLOAD_INVALID", sentence, {}, error);
}

/** Returns false if the entry is skipped. */
async function place(state: State, entry: TarEntry): Promise<boolean> {
  const path = innerPath(entry.name);
  if (path === undefined) return false;
  switch (entry.kind) {
    case "directory":
      await mkdir(join(state.directory, path), { recursive: true });
      return true;
    case "file":
      await writeFile(state, path, entry);
      return true;
    case "link": {
      const target = innerLinkTarget(state.directory, path, entry.target);
      if (target === undefined || state.links.size >= limits.archiveLinksMax) return false;
      state.links.set(path, target);
      return true;
    }
    case "other":
      return false;
  }
}

/** Normalizes an entry name. Returns undefined if it is invalid or escapes the directory. */
function innerPath(name: string): string | undefined {
  if (name.startsWith("/") || name.includes("\0")) return undefined;
  const parts = name.split("/").filter((part) => part !== "" && part !== ".");
  return parts.includes("..") ? undefined : parts.join("/");
}

async function writeFile(
  state: State,
  path: string,
  { content, isExecutable }: TarEntry,
): Promise<void> {
  const target = join(state.directory, path);
  await mkdir(dirname(target), { recursive: true });
  const handle = await open(target, "wx", isExecutable ? 0o777 : 0o666);
  try {
    let sizeBytes = 0;
    for await (const chunk of content) {
      // Skip all-zero chunks, so that sparse files stay sparse.
      if (!isZero(chunk)) await writeAt(handle, chunk, sizeBytes);
      sizeBytes += chunk.length;
    }
    await handle.truncate(sizeBytes);
    state.bytes += sizeBytes;
    state.files += 1;
  } finally {
    await handle.close();
  }
}

const zeros = Buffer.alloc(64 * 1024);

function isZero(chunk: Uint8Array): boolean {
  return chunk.length <= zeros.length && zeros.subarray(0, chunk.length).equals(chunk);
}

async function writeAt(handle: FileHandle, chunk: Uint8Array, position: number): Promise<void> {
  for (let done = 0; done < chunk.length;) {
    const left = chunk.length - done;
    done += (await handle.write(chunk, done, left, position + done)).bytesWritten;
  }
}

/** Refuses a link below another link, because its target could then resolve outside. */
async function makeLink(state: State, path: string, target: string): Promise<boolean> {
  const { directory, links } = state;
  for (let above = posix.dirname(path); above !== "."; above = posix.dirname(above)) {
    if (links.has(above)) return false;
  }
  await mkdir(dirname(join(directory, path)), { recursive: true });
  await symlink(target, join(directory, path));
  return true;
}

/** If two entries conflict, such as a file and a directory with one name, the first one wins. */
async function unlessInTheWay(made: Promise<boolean>): Promise<boolean> {
  try {
    return await made;
  } catch (error) {
    const code = error instanceof Error && "code" in error ? error.code : undefined;
    if (code === "EEXIST" || code === "ENOTDIR" || code === "EISDIR") return false;
    throw error;
  }
}
