import { createReadStream, createWriteStream, existsSync } from "node:fs";
import { lstat, open, readdir, realpath, rename, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { pipeline as connect } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";

import { verifyBackup } from "../../archive/backup-lines.ts";
import { isBackup } from "../../archive/find-backup.ts";
import { gzippedText } from "../../archive/gzip.ts";
import { whyUnusable } from "../../archive/make-directory.ts";
import { readLines } from "../../archive/read-lines.ts";
import { syncPath } from "../../archive/sync-path.ts";
import type { Ask } from "../../client/files/save-archive.ts";
import type { BackupHeader, LeftOut } from "../../core/backup/backup.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { createMeter } from "../actions/transfer-progress.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { createProgress } from "../terminal/progress.ts";

const partPrefix = ".blanket-backup-";
/** Far longer than a running backup goes without a write, and shorter than a day. */
const abandonedAfterMs = 12 * 3_600_000;

/** A backup that was saved from `POST /backup`, or unpacked, is not compressed. */
export async function* linesOf(path: string): AsyncGenerator<string> {
  const isPlain = (await text(createReadStream(path, { end: 0 }))) === "{";
  const file = createReadStream(path);
  // Errors reach the reader through the last stream.
  const bytes = isPlain ? file : connect(file, createGunzip(), () => undefined);
  yield* readLines(bytes as AsyncIterable<Uint8Array>);
}

/** Reads the whole file. @throws COMMAND_INVALID, UPLOAD_INVALID, FEATURE_UNSUPPORTED */
export async function verifyFile(path: string) {
  const found = await stat(path).catch(() => undefined);
  if (found?.isFile() !== true) {
    const advice = found?.isDirectory()
      ? "it is a directory; for an export, use `blanket import`"
      : "pass a file that `blanket backup` wrote";
    throw invalidFlag("FILE", path, found ? advice : `it does not exist, so ${advice}`);
  }
  return verifyBackup(linesOf(path)).catch((error: unknown) => {
    if (error instanceof BlanketError && error.code !== "UPLOAD_INVALID") throw error;
    const message = `${path} is not a usable backup (${causeOf(error)}), and nothing was changed; use another backup.`;
    throw new BlanketError("UPLOAD_INVALID", message, { file: path }, error);
  });
}

function causeOf(error: unknown): string {
  const { code = "", message } = error as NodeJS.ErrnoException;
  if (code === "Z_BUF_ERROR") return "it is truncated";
  if (code.startsWith("Z_")) return `it is damaged, or another kind of file: ${message}`;
  return message;
}

/**
 * A typo, such as `backup` for `restore`, must not destroy a file. `nodes` are the cluster's.
 * @throws COMMAND_INVALID
 */
export async function assertReplaceable(path: string, nodes: readonly string[]): Promise<void> {
  const found = await stat(path).catch(() => undefined);
  if (found?.isFile() !== true || found.size === 0) return;
  const header = await readHeader(path).catch((error: unknown) => {
    throw invalidFlag("FILE", path, `it cannot be read (${causeOf(error)}); choose another path`);
  });
  if (header?.nodes.some((id) => nodes.includes(id))) return;
  const problem = header ? "it is the backup of another cluster" : "it exists and is no backup";
  throw invalidFlag("FILE", path, `${problem}; move it away, or choose another path`);
}

async function readHeader(path: string): Promise<BackupHeader | undefined> {
  if (!(await isBackup(createReadStream(path)))) return undefined;
  for await (const line of linesOf(path)) return JSON.parse(line) as BackupHeader;
  return undefined;
}

/**
 * Replaces `path` only with a backup that is on disk, has been read back, and misses nothing.
 * `lacking` is what the caller knows to be missing, whatever the node reports.
 * @throws COMMAND_INVALID, DOWNLOAD_FAILED
 */
export async function saveBackup(ask: Ask, path: string, lacking: readonly LeftOut[]) {
  // A rename would replace a link, and leave the backup on the link's disk.
  const target = await realpath(path).catch(() => path);
  if (
    (await lstat(target).catch(() => undefined))?.isFile() === false ||
    path === "-" ||
    path.endsWith("/")
  )
    throw invalidFlag(
      "FILE",
      path,
      "a backup needs a regular file or a link to one, so choose another path",
    );
  const part = join(dirname(target), partPrefix + crypto.randomUUID());
  const handle = await open(part, "wx", 0o600).catch((error: unknown) => {
    throw invalidFlag("FILE", path, `${whyUnusable(error)}, so choose another path`);
  });
  await handle.close();
  const progress = createProgress();
  async function* metered(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const show = createMeter(progress, "saving");
    let bytes = 0;
    for await (const chunk of chunks) {
      bytes += chunk.length;
      show(bytes);
      yield chunk;
    }
  }
  try {
    await removeAbandoned(dirname(target));
    await pipeline(await ask(), metered, gzippedText, createWriteStream(part, { flush: true }));
    const { header, manifest } = await verifyBackup(linesOf(part));
    const leftOut = [...manifest.leftOut, ...lacking];
    const place = await putInPlace(part, target, leftOut);
    const file = place === target ? path : place;
    return { file, header, manifest: { ...manifest, leftOut } };
  } catch (error) {
    await rm(part, { force: true });
    if (error instanceof BlanketError && error.code !== "UPLOAD_INVALID") throw error;
    const message = `the backup failed (${causeOf(error)}), and ${path} is unchanged; try again.`;
    throw new BlanketError("DOWNLOAD_FAILED", message, { place: path }, error);
  } finally {
    progress.end();
  }
}

/** The name of an incomplete backup that did not replace `target`. */
export function partialOf(target: string): string {
  return `${target}.partial`;
}

/** Returns the new backup's path. At most one partial and one earlier backup stay beside it. */
async function putInPlace(part: string, target: string, leftOut: readonly LeftOut[]) {
  const whole = `${target}.whole`;
  if (leftOut.some(({ isMissing }) => isMissing)) {
    const place = existsSync(target) ? partialOf(target) : target;
    await rename(part, place);
    await syncRename(place);
    return place;
  }
  const lacksSleepers = leftOut.some(({ isAsleep }) => isAsleep);
  if (lacksSleepers && (await isWhole(target))) await rename(target, whole);
  await rename(part, target);
  await syncRename(target);
  const replaced = [partialOf(target), ...(lacksSleepers ? [] : [whole])].filter(existsSync);
  for (const old of replaced) if (await isBackup(createReadStream(old))) await rm(old);
  return target;
}

async function isWhole(path: string): Promise<boolean> {
  if (!existsSync(path)) return false;
  const found = await verifyFile(path).catch(undefinedIf("UPLOAD_INVALID"));
  return found?.manifest.leftOut.every((each) => !each.isMissing && !each.isAsleep) === true;
}

/** Deletes what a backup that was killed has left, or each such night would cost a copy. */
async function removeAbandoned(directory: string): Promise<void> {
  const parts = (await readdir(directory)).filter((name) => name.startsWith(partPrefix));
  for (const path of parts.map((name) => join(directory, name))) {
    const found = await lstat(path).catch(undefinedIf("ENOENT"));
    const isOwn = found !== undefined && found.uid === (process.geteuid?.() ?? found.uid);
    if (isOwn && Date.now() - found.mtimeMs > abandonedAfterMs) await rm(path, { force: true });
  }
}

/** @throws DOWNLOAD_FAILED */
async function syncRename(target: string): Promise<void> {
  // Windows cannot sync a directory.
  if (process.platform === "win32") return;
  await syncPath(dirname(target)).catch((error: unknown) => {
    const message = `the backup is in ${target}, but its directory cannot be synced (${causeOf(error)}), so a power cut could lose it; run \`sync\`, or choose another directory.`;
    throw new BlanketError("DOWNLOAD_FAILED", message, { place: target }, error);
  });
}
