import { posix } from "node:path";

import type { ArchiveEntry } from "../../archive/entry.ts";
import type { Omission } from "../../archive/omissions.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { livePath, logName, logStreams, streamOfLog } from "../../core/log/live.ts";
import { logOrderName } from "../../core/log/order.ts";
import { manifestPrefix } from "../../core/pack/report.ts";
import { historyName } from "../../core/resources/history.ts";
import { failureName } from "../../core/task-type/shell-traps.ts";
import type { DirectoryEntry } from "../../core/task/results.ts";
import type { ResultFile, ResultNode } from "../../ports/files.ts";
import { isRealDirectory, placesOf } from "./live-files.ts";
import { hasHole } from "./log-holes.ts";
import { guardedLog, packedFile } from "./log-reading.ts";
import { fileAt, readPart } from "./logs.ts";
import { emptyFile, openResult } from "./open-result.ts";

/** The live files that are served as if they were in the task's directory. */
const servedNames = [logOrderName, ...logStreams.map(logName)].toSorted();
/** The history is in no listing, and only in the tarballs of copies and backups. */
const namesWithHistory = [...servedNames, historyName];

/** Like `openResult`, but includes the live files of a running attempt. */
export async function openWithLiveFiles(
  directory: string,
  path: string,
): Promise<ResultNode | undefined> {
  const name = path.split("/").includes("..") ? path : posix.normalize(path);
  if (isManifest(name)) return undefined;
  if (namesWithHistory.includes(name)) return openOwn(directory, name);
  const live = name === "." || name === "./" ? openAllLive(directory) : undefined;
  const node = await openResult(directory, path);
  if (live === undefined || node?.kind === "file") return node;
  if (node === undefined && live.size === 0) return undefined;
  const entries: DirectoryEntry[] = (node?.entries ?? []).filter(
    (entry) => !live.has(entry.name) && !isUnlisted(entry.name),
  );
  for (const [each, { kind, sizeBytes, modifiedAt }] of live) {
    entries.push({ name: each, kind, sizeBytes, modifiedAt });
  }
  entries.sort((left, right) => (left.name < right.name ? -1 : 1));
  return { ...node, kind: "directory", entries };
}

async function openOwn(directory: string, name: string): Promise<ResultNode | undefined> {
  const node =
    openLive(directory, name) ?? openEmpty(directory, name) ?? (await openResult(directory, name));
  const stream = streamOfLog(name);
  return stream && node?.kind === "file" ? guardedLog(directory, stream, node) : node;
}

function openEmpty(directory: string, name: string): ResultFile | undefined {
  const found = fileAt(`${directory}/${name}`);
  // A task may have replaced its directory with a link.
  return found?.size === 0 && isRealDirectory(directory) ? emptyFile(found) : undefined;
}

/** Adds the live files of a running attempt to the entries of its directory. */
export async function* withLiveEntries(
  directory: string,
  entries: AsyncIterable<ArchiveEntry>,
  omit: (omission: Omission) => void,
  withHistory = false,
): AsyncGenerator<ArchiveEntry> {
  const live = openAllLive(directory, withHistory ? namesWithHistory : servedNames);
  for (const [path, file] of live) {
    // Logs are packed without their holes, which invalidates the recorded offsets.
    if (path === logOrderName && hasHole(directory)) continue;
    const { sizeBytes, read } = packedFile(directory, path, file, omit);
    yield { kind: "file", path, sizeBytes, isExecutable: false, modifiedAt: file.modifiedAt, read };
  }
  for await (const entry of entries) {
    if (!live.has(entry.path.split("/", 1)[0] ?? "") && !isUnlisted(entry.path)) yield entry;
  }
}

function isUnlisted(path: string): boolean {
  return isManifest(path) || path === failureName;
}

function isManifest(path: string): boolean {
  return path.startsWith(manifestPrefix);
}

function openAllLive(directory: string, names = servedNames): ReadonlyMap<string, ResultFile> {
  return new Map(
    names.flatMap((name) => {
      const file = openLive(directory, name);
      return file === undefined ? [] : [[name, file] as const];
    }),
  );
}

/** The file can still be read after it has moved into the directory. */
function openLive(directory: string, name: string): ResultFile | undefined {
  const found = fileAt(livePath(directory, name));
  if (found === undefined) return undefined;
  const { size, ino, mtimeMs } = found;
  async function* read(start = 0): AsyncGenerator<Uint8Array> {
    for (let offset = start; offset < size;) {
      const length = Math.min(limits.logChunkBytes, size - offset);
      const bytes = await readPart(placesOf(directory, name), offset, length, ino);
      if (bytes.length === 0) throw changed(`${directory}/${name}`);
      offset += bytes.length;
      yield bytes;
    }
  }
  return { kind: "file", sizeBytes: size, modifiedAt: Math.trunc(mtimeMs), read };
}

function changed(path: string): BlanketError {
  const sentence = `${path} changed while it was being read; request it again.`;
  return new BlanketError("FILE_UNKNOWN", sentence, { path });
}
