// Reads of a directory that holds results. Paths are strings as in `core/file-name.ts`. The calls
// block, which is several times as fast for small files.

import { createHash } from "node:crypto";
import {
  createReadStream,
  lstatSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  type Stats,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { buffer } from "node:stream/consumers";

import { bytesOf, nameOf } from "../../archive/name-bytes.ts";
import { orUndefined, undefinedIf } from "../../core/errors.ts";
import { isGitIndex, withoutStatCache } from "./git-files.ts";

/** The start of the name of a download that is not complete. */
export const stagingPrefix = ".blanket-download-";

/** The entries of a directory, by relative path, each directory before its contents. */
export type Listing = ReadonlyMap<string, Stats>;

const blockingBytesMax = 1024 * 1024;

/** Does not follow a link in the last component. */
export function lookAt(place: string): Stats | undefined {
  try {
    return lstatSync(bytesOf(place), { throwIfNoEntry: false });
  } catch (error) {
    return undefinedIf("ENOTDIR")(error);
  }
}

/** On macOS and Windows, `OUT` may name `out`. This returns one path for both. */
export function realPathOf(path: string): string {
  const real = realpathSync(path);
  return process.platform === "linux" ? real : withOwnCase(real);
}

function withOwnCase(path: string): string {
  const parent = dirname(path);
  if (parent === path) return path.toUpperCase();
  const given = basename(path);
  const names = orUndefined(() => readdirSync(parent)) ?? [];
  const isSame = (name: string) => name.toLowerCase() === given.toLowerCase();
  return join(withOwnCase(parent), names.includes(given) ? given : (names.find(isSame) ?? given));
}

export function namesIn(place: string): readonly string[] {
  return readdirSync(bytesOf(place), "buffer").map(nameOf);
}

export function linkText(place: string): string {
  return nameOf(readlinkSync(bytesOf(place), "buffer"));
}

/** `path` and everything below it. Follows no link. */
export function listTree(directory: string, path: string): Listing {
  const listed = new Map<string, Stats>();
  const paths = [path];
  for (const one of paths) {
    const found = lookAt(`${directory}/${one}`);
    if (found === undefined) continue;
    listed.set(one, found);
    for (const name of found.isDirectory() ? namesIn(`${directory}/${one}`) : [])
      paths.push(one === "." ? name : `${one}/${name}`);
  }
  return listed;
}

/** The SHA-256 of a link's text or of a file's content. That of a Git index omits its caches. */
export function hashNow(place: string, found: Stats): string {
  const content = found.isSymbolicLink() ? bytesOf(linkText(place)) : readFileSync(bytesOf(place));
  return hashOfBytes(place, content);
}

/** Like {@link hashNow}, for a file of any size. */
export async function hashOf(place: string, found: Stats): Promise<string> {
  if (found.size <= blockingBytesMax) return hashNow(place, found);
  return hashOfStream(place, createReadStream(bytesOf(place)));
}

export async function hashOfStream(
  path: string,
  chunks: AsyncIterable<Uint8Array>,
): Promise<string> {
  if (isGitIndex(path)) return hashOfBytes(path, await buffer(chunks));
  const hash = createHash("sha256");
  for await (const chunk of chunks) hash.update(chunk);
  return hash.digest("hex");
}

function hashOfBytes(path: string, content: Buffer): string {
  const meant = isGitIndex(path) ? withoutStatCache(content) : content;
  return createHash("sha256").update(meant).digest("hex");
}
