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
  // oxlint-disable-next-line node/no-process-env -- Programs share the cache of the CLI.
  const { XDG_CACHE_HOME, HOME } = process.env;
  const cache = XDG_CACHE_HOME || (HOME ? `${HOME}/.cache` : "");
  const sizeBytes = files.reduce((sum, { seen }) => sum + seen.size, 0);
  // On Windows, a file's times need not reveal a write.
  const hasCache = process.platform !== "win32" && cache.startsWith("/");
  if (!hasCache || sizeBytes < bytesMin) return read();
  const directory = join(cache, "blanket/files");
  const entry = join(directory, keyOf(question, files));
  const known = orUndefined(() => readlinkSync(entry));
  if (known !== undefined) return known;
  const isSettled = await settle(files, machine).catch(() => false);
  const answer = await read();
  if (isSettled) orUndefined(() => remember(directory, entry, answer));
  return answer;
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
  for (const name of entry.endsWith("00") ? readdirSync(directory) : []) {
    const path = join(directory, name);
    if (Date.now() - lstatSync(path).mtimeMs > keptMs) rmSync(path);
  }
}
