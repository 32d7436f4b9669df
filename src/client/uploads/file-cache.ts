// Remembers what was learned by reading local files, for as long as they are not touched. Each fact
// is a symbolic link in the user's cache directory. Any failure only means that they are read
// again.

import { createHash } from "node:crypto";
import { lstatSync, mkdirSync, readdirSync, readlinkSync, rmSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";

import { orUndefined } from "../../core/errors.ts";
import type { LocalFile } from "./local-file.ts";
import { settle, thisMachine } from "./settle.ts";

/** Less than this is read as fast as it is looked up. */
const bytesMin = 256 * 1024;
/** The cache may hold entries whose keys have no version. They can be wrong about a mapped file. */
const keyVersion = 2;
const keptMs = 30 * 24 * 3_600_000;

/** Returns the result of `read`, which must depend only on `question` and the files' content. */
export async function cached(
  question: string,
  files: readonly LocalFile[],
  read: () => Promise<string>,
  machine = thisMachine(),
): Promise<string> {
  const directory = cacheDirectory("files");
  const sizeBytes = files.reduce((sum, { seen }) => sum + seen.size, 0);
  if (directory === undefined || sizeBytes < bytesMin) return read();
  const entry = join(directory, keyOf(question, files));
  const known = orUndefined(() => readlinkSync(entry));
  if (known !== undefined) return known;
  const isSettled = await settle(files, machine).catch(() => false);
  const answer = await read();
  if (isSettled) orUndefined(() => remember(directory, entry, answer));
  return answer;
}

/** Undefined if the user has no cache, and on Windows, where times need not reveal a write. */
export function cacheDirectory(name: string): string | undefined {
  // oxlint-disable-next-line node/no-process-env -- Programs share the cache of the CLI.
  const { XDG_CACHE_HOME, HOME } = process.env;
  const cache = XDG_CACHE_HOME || (HOME ? `${HOME}/.cache` : "");
  const hasCache = process.platform !== "win32" && cache.startsWith("/");
  return hasCache ? join(cache, "blanket", name) : undefined;
}

function keyOf(question: string, files: readonly LocalFile[]): string {
  const stamps = new Float64Array(4 * files.length);
  for (const [index, { seen }] of files.entries())
    stamps.set([seen.size, seen.mtimeMs, seen.ctimeMs, seen.ino], 4 * index);
  const paths = files.map(({ path }) => resolve(path));
  const names = JSON.stringify([keyVersion, question, paths]);
  return createHash("sha256").update(names).update(stamps).digest("hex");
}

function remember(directory: string, entry: string, answer: string): void {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  symlinkSync(answer, entry);
  // One entry in 256 cleans up.
  if (entry.endsWith("00")) removeOldEntries(directory);
}

export function removeOldEntries(directory: string): void {
  for (const name of readdirSync(directory)) {
    const path = join(directory, name);
    if (Date.now() - lstatSync(path).mtimeMs > keptMs) rmSync(path);
  }
}
