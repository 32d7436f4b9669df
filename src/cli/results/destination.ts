// The changes that `--get` makes to its directory. Each one is recorded, and none overwrites a file
// that the user writes at the same moment. Paths are relative to the directory.

import { linkSync, mkdirSync, renameSync, rmSync, type Stats, unlinkSync } from "node:fs";
import { posix } from "node:path";

import { bytesOf, nameOf } from "../../archive/name-bytes.ts";
import { setModifiedAt } from "../../archive/write-file.ts";
import {
  createDescribe,
  type DownloadRecord,
  isAsWritten,
  recordDirectories,
  type Role,
} from "../../client/files/download-record.ts";
import { listTree, lookAt } from "../../client/files/local-tree.ts";
import { errnoOf, orUndefined } from "../../core/errors.ts";
import { modifiedAtOf } from "../../core/output/file-times.ts";
import { partBytesMax } from "../../core/output/upload-path.ts";

export interface Destination {
  readonly directory: string;
  /** The directory that has the download. */
  readonly staging: string;
  readonly record: DownloadRecord;
  /** The paths that this run has. */
  readonly present: Set<string>;
  /** The new names of what was replaced. */
  readonly backups: readonly string[];
  /** The results that are saved beside the user's version. */
  readonly conflicts: readonly { readonly path: string; readonly saved: string }[];
  /** Whether a download wrote this under that name, and it has not changed since. */
  isResult(path: string, found: Stats): boolean;
  /** Moves a result into the directory. If the path has been taken, that is a conflict. */
  add(path: string): void;
  /** Keeps what is there as a backup, unless `isDisposable` says otherwise once it has moved. */
  replace(path: string, isDisposable?: (backup: string) => boolean): void;
  saveBeside(path: string): void;
  makeDirectory(path: string): void;
  setTime(path: string, found: Stats, modifiedAt: number): void;
  /** Records what is at `path` as a backup. */
  adopt(path: string): void;
}

/** `mark` is the part of a conflict's name that tells the task. `group` is its id, if it is one. */
export function createDestination(
  directory: string,
  staging: string,
  record: DownloadRecord,
  mark: string,
  group?: string,
): Destination {
  const present = new Set<string>();
  const backups: string[] = [];
  const conflicts: { path: string; saved: string }[] = [];
  const at = (path: string) => `${directory}/${path}`;
  const { move, restamp, adopt } = createRecorder(directory, staging, record, present, group);

  function saveBeside(path: string): void {
    const saved = freeName(directory, path, (n) => (n === 1 ? `.~${mark}~` : `.~${mark}-${n}~`));
    if (move(path, saved, "backup")) conflicts.push({ path, saved });
    else saveBeside(path);
  }

  function add(path: string): void {
    if (!move(path, path, "result")) saveBeside(path);
  }

  function replace(path: string, isDisposable?: (backup: string) => boolean): void {
    const backup = freeName(directory, path, (n) => `.~${n}~`);
    try {
      renameSync(bytesOf(at(path)), bytesOf(at(backup)));
    } catch (error) {
      if (errnoOf(error) !== "ENOENT") throw error;
      return add(path);
    }
    const isGone = isDisposable?.(backup) === true;
    add(path);
    if (isGone) return rmSync(bytesOf(at(backup)), { recursive: true });
    backups.push(backup);
    adopt(backup);
  }

  function isResult(path: string, found: Stats): boolean {
    const written = record.get(path);
    return written?.role === "result" && isAsWritten(written, at(path), found);
  }

  function setTime(path: string, found: Stats, modifiedAt: number): void {
    if (modifiedAtOf(found) === modifiedAt) return;
    const isRecorded = isResult(path, found);
    setModifiedAt(bytesOf(at(path)), modifiedAt);
    if (isRecorded) restamp(path, modifiedAt);
  }

  function makeDirectory(path: string): void {
    mkdirSync(bytesOf(at(path)), { mode: lookAt(`${staging}/${path}`)?.mode ?? 0o777 });
    recordDirectories(record, directory, [path]);
  }

  const changes = { add, replace, saveBeside, makeDirectory, setTime, adopt };
  return { directory, staging, record, present, backups, conflicts, isResult, ...changes };
}

function createRecorder(
  directory: string,
  staging: string,
  record: DownloadRecord,
  present: Set<string>,
  group: string | undefined,
) {
  const describe = createDescribe(group);

  /** Notes a file's new change time, unless the user has already written to it. */
  function restamp(path: string, modifiedAt: number): void {
    const written = record.get(path);
    if (written === undefined || written.role === "directory") return;
    const found = lookAt(`${directory}/${path}`);
    if (found?.size !== written.size || modifiedAtOf(found) !== modifiedAt) return;
    record.set(path, { ...written, mtimeMs: found.mtimeMs, ctimeMs: found.ctimeMs });
  }

  /** Returns false if `to` exists. The entries are made first, while the user cannot edit them. */
  function move(path: string, to: string, role: Role): boolean {
    const tree = listTree(staging, path);
    const top = tree.get(path);
    if (top === undefined) return true;
    const entries = [...tree].map(
      ([one, found]) => [one, describe(`${staging}/${one}`, found, role)] as const,
    );
    if (!moveIfFree(`${staging}/${path}`, `${directory}/${to}`, top)) return false;
    for (const [one, written] of entries) {
      present.add(one);
      record.set(to + one.slice(path.length), written);
    }
    restamp(to, modifiedAtOf(top));
    return true;
  }

  function adopt(path: string): void {
    for (const [one, found] of orUndefined(() => listTree(directory, path)) ?? [])
      record.set(one, describe(`${directory}/${one}`, found, "backup"));
  }

  return { move, restamp, adopt };
}

/** Unlike a rename, a hard link fails if the name exists. Not every file system has them. */
function moveIfFree(from: string, to: string, found: Stats): boolean {
  if (found.isFile()) {
    try {
      linkSync(bytesOf(from), bytesOf(to));
      unlinkSync(bytesOf(from));
      return true;
    } catch (error) {
      if (errnoOf(error) === "EEXIST") return false;
    }
  }
  if (lookAt(to) !== undefined) return false;
  renameSync(bytesOf(from), bytesOf(to));
  return true;
}

export function freeName(directory: string, path: string, suffixOf: (n: number) => string): string {
  for (let number = 1; ; number += 1) {
    const suffix = suffixOf(number);
    const name = shortened(posix.basename(path), partBytesMax - suffix.length) + suffix;
    const free = posix.join(posix.dirname(path), name);
    if (lookAt(`${directory}/${free}`) === undefined) return free;
  }
}

/** Cuts between two characters. */
function shortened(name: string, bytesMax: number): string {
  const bytes = bytesOf(name);
  const isInside = (at: number) => ((bytes[at] ?? 0) & 0xc0) === 0x80;
  let end = bytesMax;
  while (isInside(end) && end > bytesMax - 3) end -= 1;
  return nameOf(bytes.subarray(0, end));
}
