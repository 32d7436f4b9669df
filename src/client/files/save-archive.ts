import { rmSync, writeFileSync } from "node:fs";
import { open, readdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";

import { backdateTree } from "../../archive/backdate.ts";
import { linksAmong, resolveLink } from "../../archive/inner-link.ts";
import { makeDirectory, whyUnusable } from "../../archive/make-directory.ts";
import { createOmissionList } from "../../archive/omissions.ts";
import { readTarball, type Tarball, type TarEntry } from "../../archive/read-tar.ts";
import { unpackEntries, type Unpacked } from "../../archive/unpack.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { outputMatcher } from "../../core/output/select.ts";
import { invalidFlag } from "../../present/invalid-flag.ts";
import type { Listing } from "./local-tree.ts";

/** Starts the download. Called only after the destination is known to be usable. */
export type Ask = () => Promise<AsyncIterable<Uint8Array>>;

export function isArchiveName(place: string): boolean {
  return /\.(?:tar\.gz|tgz)$/i.test(place);
}

/** Writes the file atomically. @throws COMMAND_INVALID, DOWNLOAD_FAILED */
export async function saveFile(ask: Ask, path: string, flag = "DIR", mode = 0o666): Promise<void> {
  // A random name cannot overwrite one of the user's files.
  const part = join(dirname(path), `.blanket-download-${crypto.randomUUID()}`);
  const handle = await open(part, "wx", mode).catch((error: unknown) => {
    throw unusable(path, error, flag);
  });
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

/** For a part of an export, which has the variables and files of everybody's tasks. */
export async function savePrivateFile(ask: Ask, path: string): Promise<void> {
  await makeDirectory(dirname(path), 0o700);
  await saveFile(ask, path, "DIR", 0o600);
}

/** Like `savePrivateFile`, for a new file in a directory that exists. @throws DOWNLOAD_FAILED */
export function savePrivateBytes(bytes: Uint8Array, path: string): void {
  try {
    writeFileSync(path, bytes, { mode: 0o600 });
  } catch (error) {
    rmSync(path, { force: true });
    throw failed(path, error);
  }
}

/**
 * Runs a whole download, which `save` puts into a new or empty directory. Afterwards nothing in it
 * is dated in the future, as it would be if a node's clock is ahead of this one.
 * @throws COMMAND_INVALID, DOWNLOAD_FAILED
 */
export function saveListed<T>(
  directory: string,
  save: () => Promise<T>,
): Promise<{ readonly saved: T; readonly listing: Listing }> {
  return inEmptyDirectory(directory, async () => ({
    saved: await save(),
    listing: await backdateTree(directory, (found) => found),
  }));
}

/**
 * Unpacks one tarball of a download into a new or empty directory. With `outputs`, saves only what
 * they name. `complete` adds content that the tarball lacks. `topOf` names the folder that a link
 * must stay in. @throws COMMAND_INVALID, DOWNLOAD_FAILED
 */
export function saveDirectory(
  ask: () => Promise<Tarball>,
  directory: string,
  outputs?: readonly string[],
  complete = (entries: AsyncIterable<TarEntry>) => entries,
  topOf?: (link: string) => string,
): Promise<Unpacked> {
  return inEmptyDirectory(directory, async () => {
    const entries = complete(readTarball(await ask()));
    return unpackEntries(outputs ? onlyOutputs(entries, outputs) : entries, directory, { topOf });
  });
}

/** Never overwrites the user's files, and leaves nothing behind on failure. */
async function inEmptyDirectory<T>(directory: string, save: () => Promise<T>): Promise<T> {
  const isThere = await makeEmptyDirectory(directory);
  try {
    return await save();
  } catch (error) {
    await removeDownload(directory, isThere);
    throw failed(directory, error);
  }
}

/** Links come last, because where one leads may depend on the others. */
async function* onlyOutputs(
  entries: AsyncIterable<TarEntry>,
  outputs: readonly string[],
): AsyncGenerator<TarEntry> {
  const isOutput = outputMatcher(outputs);
  // An excluded directory stands for all that is in it.
  const mayHaveOutputs = (path: string) => path.endsWith("/") || isOutput(path);
  const links = new Map<string, Extract<TarEntry, { target: string }>>();
  for await (const entry of entries) {
    if (entry.kind === "omissions") {
      const { count, named } = entry.omissions;
      if (count > named.length || named.some(({ path }) => mayHaveOutputs(path))) yield entry;
    } else if (isOutput(entry.name)) {
      if (entry.kind !== "link") yield entry;
      else if (links.size < limits.archiveLinksMax) links.set(entry.name, entry);
      else yield { kind: "unknown", name: entry.name, what: "one of too many symbolic links" };
    }
  }
  const listed = linksAmong(links);
  const omitted = createOmissionList();
  for (const [name, link] of links) {
    const found = resolveLink("/", name, link.target, (step) =>
      isOutput(step) ? listed(step) : null,
    );
    const reason = `it is a link to ${found?.destination || link.target}, which is not an output`;
    if (found && isOutput(found.destination)) yield link;
    else omitted.add({ path: name, reason, isLoss: true, isLink: true });
  }
  const omissions = omitted.result();
  if (omissions !== undefined) yield { kind: "omissions", omissions };
}

/** Undoes a download into a directory that was empty, or that was not there. */
export async function removeDownload(directory: string, wasThere: boolean): Promise<void> {
  for (const name of await readdir(directory, "buffer")) {
    await rm(Buffer.concat([Buffer.from(`${directory}/`), name]), { recursive: true });
  }
  if (!wasThere) await rm(directory, { recursive: true });
}

/**
 * Returns whether the directory already existed.
 * @throws COMMAND_INVALID if it is not empty or cannot be created
 */
export async function makeEmptyDirectory(directory: string, mode?: number): Promise<boolean> {
  let isThere: boolean;
  let names: readonly string[];
  try {
    isThere = !(await makeDirectory(directory, mode));
    names = isThere ? await readdir(directory) : [];
  } catch (error) {
    throw unusable(directory, error);
  }
  if (names.length === 0) return isThere;
  throw invalidFlag("DIR", directory, "the directory is not empty, so choose a new or empty one");
}

function unusable(place: string, error: unknown, flag = "DIR"): BlanketError {
  return invalidFlag(flag, place, `${whyUnusable(error)}, so choose another path`);
}

function failed(place: string, error: unknown): BlanketError {
  if (error instanceof BlanketError && error.code !== "UPLOAD_INVALID") return error;
  const why = error instanceof Error ? error.message : String(error);
  return new BlanketError(
    "DOWNLOAD_FAILED",
    `the download to ${place} failed (${why}) and the partial files were removed; try again.`,
    { place },
    error,
  );
}
