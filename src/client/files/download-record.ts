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
  statSync,
  writeFileSync,
} from "node:fs";
import { homedir } from "node:os";
import { dirname, isAbsolute, join, posix, resolve } from "node:path";

import { orUndefined } from "../../core/errors.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { isGitIndex, isGitObject } from "./git-files.ts";
import { hashNow, type Listing, lookAt, namesIn, realPathOf } from "./local-tree.ts";

/** A `backup` is not a result under its own name, so no later run can lack it or replace it. */
export type Role = "result" | "backup";

export type Written = WrittenFile | { readonly role: "directory"; readonly identity: string };

interface WrittenFile extends Pick<Stats, "size" | "mtimeMs" | "ctimeMs"> {
  readonly role: Role;
  readonly hash?: string | undefined;
  /** The id of the array or workflow run whose download wrote it. */
  readonly group?: string | undefined;
}

/** The first line of a record. */
interface Header {
  readonly version: number;
  readonly directory: string;
  /** A few of the results, by which the directory is recognized at another path. */
  readonly samples?: readonly (readonly [string, WrittenFile])[];
}

/** By relative path. `.`, `..` and so on are there if a download created those directories. */
export type DownloadRecord = Map<string, Written>;

const version = 1;
/** A hash only recognizes a file that was touched, which is not worth a slower download. */
const hashedBytesMax = 16 * 1024 * 1024;
/** Opening a file takes about as long as hashing this much. */
const openingBytes = 64 * 1024;
const prunedAtOnce = 50;
const headerBytesMax = 64 * 1024;
const largestSamples = 8;
/** The newest records outlast their directories, which may only have moved. */
const movableRecordsMax = 500;
const logName = "blanket.stdout.log";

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
  return (
    orUndefined(() => ownRecord(directory)) ?? orUndefined(() => recordFromElsewhere(directory))
  );
}

function ownRecord(directory: string): DownloadRecord | undefined {
  const record = parseRecord(recordPath(realPathOf(directory)));
  const files = [...(record ?? [])].filter(([, { role }]) => role !== "directory");
  return files.some(([path, one]) => isAsWritten(one, `${directory}/${path}`)) ? record : undefined;
}

function parseRecord(file: string): DownloadRecord | undefined {
  const [header = "", entries = ""] = readFileSync(file, "utf8").split("\n");
  return JSON.parse(header).version === version ? new Map(JSON.parse(entries)) : undefined;
}

/** Takes over the record that the directory had before it was renamed, moved or copied. */
function recordFromElsewhere(directory: string): DownloadRecord | undefined {
  const names = new Set(namesIn(directory));
  const isHere = ([path, written]: NonNullable<Header["samples"]>[number]) => {
    if (!names.has(path.split("/", 1)[0] ?? "")) return false;
    const found = orUndefined(() => lookAt(`${directory}/${path}`));
    if (!isCopyOf(written, found)) return false;
    // Any other file may be the input that a result is a copy of.
    return found.ctimeMs === written.ctimeMs || posix.basename(path) === logName;
  };
  const records = dirname(recordPath(directory));
  for (const file of newestFirst(records).slice(0, movableRecordsMax)) {
    const header = orUndefined(() => withSamples(headerOf(file), file));
    const record = header?.samples?.some(isHere) ? parseRecord(file) : undefined;
    if (header === undefined || record === undefined) continue;
    renewCopies(record, directory);
    // The old one would be out of date if the directory moved back.
    if (!existsSync(header.directory)) renameSync(file, recordPath(realPathOf(directory)));
    writeRecord(directory, record);
    return record;
  }
  return undefined;
}

/** An older program writes no samples. Its record is read in full only if its directory is gone. */
function withSamples(header: Header, file: string): Header {
  if (header.samples !== undefined || existsSync(header.directory)) return header;
  return { ...header, samples: samplesOf(parseRecord(file) ?? new Map()) };
}

function isCopyOf(written: WrittenFile, found: Stats | undefined): found is Stats {
  return found?.size === written.size && found.mtimeMs === written.mtimeMs;
}

/** A move to another file system gives everything a new inode and change time. */
function renewCopies(record: DownloadRecord, directory: string): void {
  for (const [path, written] of record) {
    const found = orUndefined(() => lookAt(`${directory}/${path}`));
    if (written.role !== "directory") {
      if (isCopyOf(written, found)) record.set(path, { ...written, ctimeMs: found.ctimeMs });
    } else if (posix.basename(path) !== "..") recordDirectories(record, directory, [path]);
  }
}

/** The largest results and the newest log. */
function samplesOf(record: DownloadRecord): NonNullable<Header["samples"]> {
  const results = [...record].filter(
    (entry): entry is [string, WrittenFile] => entry[1].role === "result",
  );
  const logs = results.filter(([path]) => posix.basename(path) === logName);
  return [
    ...results.toSorted(([, a], [, b]) => b.size - a.size).slice(0, largestSamples),
    ...logs.toSorted(([, a], [, b]) => b.ctimeMs - a.ctimeMs).slice(0, 1),
  ];
}

/** Never throws. */
export function writeRecord(directory: string, record: DownloadRecord): void {
  orUndefined(() => {
    const real = realPathOf(directory);
    const path = recordPath(real);
    const part = `${path}.${randomUUID()}`;
    const header: Header = { version, directory: real, samples: samplesOf(record) };
    const text = `${JSON.stringify(header)}\n${JSON.stringify([...record])}\n`;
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

/** Removes old records whose directories are gone. Of many, each call checks only a few. */
function prune(records: string): void {
  const old = newestFirst(records).slice(movableRecordsMax);
  if (old.length === 0) return;
  const start = randomInt(old.length);
  for (const file of [...old.slice(start), ...old.slice(0, start)].slice(0, prunedAtOnce)) {
    const directory = orUndefined(() => headerOf(file).directory);
    if (typeof directory === "string" && !existsSync(directory)) rmSync(file, { force: true });
  }
}

function newestFirst(records: string): readonly string[] {
  return readdirSync(records)
    .map((name) => join(records, name))
    .map((file) => ({ file, at: statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0 }))
    .toSorted((a, b) => b.at - a.at)
    .map(({ file }) => file);
}

function headerOf(path: string): Header {
  const file = openSync(path, "r");
  try {
    const start = Buffer.allocUnsafe(headerBytesMax);
    const read = start.subarray(0, readSync(file, start));
    return JSON.parse(read.toString("utf8", 0, read.indexOf("\n")));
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
export function createDescribe(group?: string): Describe {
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
    return { role, size, mtimeMs, ctimeMs, hash, group };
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
export async function recorded<T extends { readonly listing: Listing }>(
  directory: string,
  task: Pick<TaskView, "id" | "group">,
  save: () => Promise<T>,
): Promise<T> {
  const missing = missingDirectories(directory);
  const saved = await save();
  const describe = createDescribe(task.group ? task.id : undefined);
  const record: DownloadRecord = new Map();
  for (const [path, found] of saved.listing)
    record.set(path, describe(`${directory}/${path}`, found, "result"));
  recordDirectories(record, directory, missing);
  writeRecord(directory, record);
  return saved;
}
