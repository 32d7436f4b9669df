// Remembers what downloads wrote into a directory. A record that cannot be read or written only
// means that its files count as the user's. @see docs/files.md

import { createHash, randomInt, randomUUID } from "node:crypto";
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  type Stats,
  writeFileSync,
} from "node:fs";
import { homedir } from "node:os";
import { dirname, isAbsolute, join, resolve } from "node:path";

import { orUndefined } from "../../core/errors.ts";
import { isGitIndex, isGitObject } from "./git-files.ts";
import { hashNow, listTree, lookAt, realPathOf } from "./local-tree.ts";

/** A `backup` is not a result under its own name, so no later run can lack it or replace it. */
export type Role = "result" | "backup";

export type Written = WrittenFile | { readonly role: "directory"; readonly identity: string };

interface WrittenFile extends Pick<Stats, "size" | "mtimeMs" | "ctimeMs"> {
  readonly role: Role;
  readonly hash?: string | undefined;
}

/** By relative path. `.`, `..` and so on are there if a download created those directories. */
export type DownloadRecord = Map<string, Written>;

const version = 1;
/** A hash only recognizes a file that was touched, which is not worth a slower download. */
const hashedBytesMax = 16 * 1024 * 1024;
/** Opening a file takes about as long as hashing this much. */
const openingBytes = 64 * 1024;
const prunedAtOnce = 50;
const headerBytesMax = 32 * 1024;

/** The file of the record, which need not exist. @throws if the user has no home directory */
export function recordPath(realDirectory: string): string {
  // oxlint-disable-next-line node/no-process-env -- Programs share the records of the CLI.
  const { XDG_STATE_HOME: given = "" } = process.env;
  const state = isAbsolute(given) ? given : join(homedir(), ".local", "state");
  const name = createHash("sha256").update(realDirectory).digest("hex");
  return join(state, "blanket", "downloads", `${name}.jsonl`);
}

/** Undefined also if the record describes nothing that is still in the directory. */
export function readRecord(directory: string): DownloadRecord | undefined {
  return orUndefined(() => {
    const text = readFileSync(recordPath(realPathOf(directory)), "utf8");
    const [header = "", entries = ""] = text.split("\n");
    if (JSON.parse(header).version !== version) return undefined;
    const pairs = JSON.parse(entries) as [string, Written][];
    const files = pairs.filter(([, { role }]) => role !== "directory");
    const isCurrent = files.some(([path, one]) => isAsWritten(one, `${directory}/${path}`));
    return isCurrent ? new Map(pairs) : undefined;
  });
}

/** Never throws. */
export function writeRecord(directory: string, record: DownloadRecord): void {
  orUndefined(() => {
    const real = realPathOf(directory);
    const path = recordPath(real);
    const part = `${path}.${randomUUID()}`;
    const text = `${JSON.stringify({ version, directory: real })}\n${JSON.stringify([...record])}\n`;
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    try {
      writeFileSync(part, text, { mode: 0o600 });
      renameSync(part, path);
    } finally {
      rmSync(part, { force: true });
    }
    prune(dirname(path));
  });
}

/** Removes records whose directories are gone. Of many records, each call checks only a few. */
function prune(records: string): void {
  const names = readdirSync(records);
  const start = randomInt(names.length);
  for (const name of [...names.slice(start), ...names.slice(0, start)].slice(0, prunedAtOnce)) {
    const directory = orUndefined(() => directoryOf(join(records, name)));
    if (typeof directory === "string" && !existsSync(directory))
      rmSync(join(records, name), { force: true });
  }
}

function directoryOf(path: string): unknown {
  const file = openSync(path, "r");
  try {
    const start = Buffer.alloc(headerBytesMax);
    readSync(file, start);
    return JSON.parse(start.toString("utf8", 0, start.indexOf("\n"))).directory;
  } finally {
    closeSync(file);
  }
}

/** Whether `place` still has what a download left there. */
export function isAsWritten(
  written: Written | undefined,
  place: string,
  found = orUndefined(() => lookAt(place)),
): boolean {
  if (written === undefined || found === undefined) return false;
  if (written.role === "directory") return written.identity === identityOf(found);
  if (found.isDirectory()) return false;
  if (found.size !== written.size && !isGitIndex(place)) return false;
  if (found.mtimeMs === written.mtimeMs && found.ctimeMs === written.ctimeMs) return true;
  if (isGitObject(place)) return true;
  if (written.hash === undefined || !(found.isFile() || found.isSymbolicLink())) return false;
  return written.hash === orUndefined(() => hashNow(place, found));
}

/** A directory that the user has removed and created again often gets the same inode. */
function identityOf(found: Stats): string {
  return found.isDirectory() ? `${found.ino} ${found.birthtimeMs}` : "";
}

export type Describe = (place: string, found: Stats, role: Role) => Written;

/** Makes the entries of one download. */
export function createDescribe(): Describe {
  let bytesLeft = hashedBytesMax;
  function hashIfCheap(place: string, found: Stats): string | undefined {
    const cost = Math.max(found.size, openingBytes);
    if (!isGitIndex(place) && (cost > bytesLeft || isGitObject(place))) return undefined;
    bytesLeft -= cost;
    return orUndefined(() => hashNow(place, found));
  }
  return (place, found, role) => {
    if (found.isDirectory()) return { role: "directory", identity: identityOf(found) };
    const { size, mtimeMs, ctimeMs } = found;
    const hash = role === "result" ? hashIfCheap(place, found) : undefined;
    return { role, size, mtimeMs, ctimeMs, hash };
  };
}

/** The directories that a download to `directory` will create, as paths in its record. */
export function missingDirectories(directory: string): readonly string[] {
  const missing: string[] = [];
  for (let path = "."; !existsSync(resolve(directory, path));) {
    missing.push(path);
    if (dirname(resolve(directory, path)) === resolve(directory, path)) break;
    path = path === "." ? ".." : `${path}/..`;
  }
  return missing;
}

export function recordDirectories(
  record: DownloadRecord,
  directory: string,
  paths: readonly string[],
): void {
  for (const path of paths) {
    const found = lookAt(resolve(directory, path));
    if (found !== undefined) record.set(path, { role: "directory", identity: identityOf(found) });
  }
}

/** Runs a download into a new or empty directory, and records all that is in it afterwards. */
export async function recorded<T>(directory: string, save: () => Promise<T>): Promise<T> {
  const missing = missingDirectories(directory);
  const saved = await save();
  const describe = createDescribe();
  const record: DownloadRecord = new Map();
  for (const [path, found] of orUndefined(() => listTree(directory, ".")) ?? [])
    if (path !== ".") record.set(path, describe(`${directory}/${path}`, found, "result"));
  recordDirectories(record, directory, missing);
  writeRecord(directory, record);
  return saved;
}
