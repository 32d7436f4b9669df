// The directory of a `get`. It follows no link below that directory.

import {
  chmodSync,
  lstatSync,
  mkdirSync,
  renameSync,
  type Stats,
  statSync,
  unlinkSync,
} from "node:fs";

import { whyUnsavable } from "../../archive/local-name.ts";
import { createPace } from "../../archive/pace.ts";
import {
  type DataFile,
  indexOfPath,
  isDirectory,
  type Manifest,
} from "../../core/data/manifest.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { limits } from "../../core/limits.ts";
import { firstNames } from "../../present/count.ts";
import type { Observer } from "../api/observer.ts";
import { namesIn } from "../files/local-tree.ts";
import { isExecutable, seenOf } from "../uploads/local-file.ts";
import { createHasher } from "./hash.ts";
import { placeOf } from "./scan.ts";

export interface Destination {
  /** Set for each entry of the manifest that has to be written. */
  readonly isMissing: Uint8Array;
  /** Creates the directories above the path, or the directory that it names. */
  makeDirectories(path: string): void;
  /** Gives a complete temporary file its name. */
  place(temporary: string, path: string): void;
  /** Gives the files that were there already the executable bit of the version. */
  correctModes(): void;
}

/**
 * Compares the directory with the manifest, and writes nothing.
 * @throws DOWNLOAD_FAILED if anything is in the way
 */
export async function surveyDestination(
  root: string,
  manifest: Manifest,
  options: Observer & { readonly force?: boolean | undefined },
): Promise<Destination> {
  const isNew = !statSync(placeOf(root), { throwIfNoEntry: false });
  const isMissing = new Uint8Array(manifest.length);
  const obstacles = new Set<string>();
  const withOtherMode: DataFile[] = [];
  const isEqual = createComparison(root, withOtherMode, options);
  const checkName = createNameCheck();
  const pace = createPace();
  const hasParents = createDescent((path) => {
    const found = lookAt(`${root}/${path}`);
    if (found && !found.isDirectory()) obstacles.add(path);
    return found?.isDirectory() === true;
  });
  for (let index = 0; index < manifest.length; index += 1) {
    const file = manifest.at(index);
    checkName(file.path);
    const isReached = !isNew && hasParents(file.path);
    const isThere = isReached && (isDirectory(file) || (await isEqual(file, obstacles)));
    isMissing[index] = Number(!isThere);
    await pace();
    options.signal?.throwIfAborted();
  }
  if (obstacles.size > 0 && options.force !== true) throw inTheWay(root, [...obstacles]);
  function correctModes(): void {
    for (const file of withOtherMode) setExecutable(`${root}/${file.path}`, file.isExecutable);
  }
  return { isMissing, correctModes, ...createWriter(root, obstacles) };
}

/** Those who may read it, under the user's umask, may run it. */
export function setExecutable(path: string, isOn: boolean): void {
  const { mode } = statSync(placeOf(path));
  chmodSync(placeOf(path), isOn ? mode | ((mode & 0o444) >> 2) : mode & ~0o111);
}

/** Looks only into the directories that the version has. */
export function findOther(root: string, manifest: Manifest, prefix = ""): string | undefined {
  for (const name of namesIn(`${root}/${prefix}`)) {
    const path = prefix + name;
    if (indexOfPath(manifest, path) !== undefined) continue;
    const index = manifest.indexFrom(`${path}/`);
    const isKnown = index < manifest.length && manifest.at(index).path.startsWith(`${path}/`);
    const other = isKnown ? findOther(root, manifest, `${path}/`) : path;
    if (other !== undefined) return other;
  }
  return undefined;
}

function lookAt(path: string): Stats | undefined {
  return lstatSync(placeOf(path), { throwIfNoEntry: false });
}

/**
 * Returns a function that visits the directories above a path, from the top, until `enter` returns
 * false. It remembers those of the last path.
 */
function createDescent(enter: (directory: string) => boolean): (path: string) => boolean {
  let entered = "";
  return (path) => {
    for (let end = path.indexOf("/"); end !== -1; end = path.indexOf("/", end + 1)) {
      const directory = path.slice(0, end + 1);
      if (entered.startsWith(directory)) continue;
      if (!enter(directory.slice(0, -1))) return false;
      entered = directory;
    }
    return true;
  };
}

/** The function adds the path to `obstacles` if something else is there. */
function createComparison(root: string, withOtherMode: DataFile[], observer: Observer) {
  const { hash, hashLarge } = createHasher(observer);
  return async (file: DataFile, obstacles: Set<string>): Promise<boolean> => {
    const path = `${root}/${file.path}`;
    const found = lookAt(path);
    if (found === undefined) return false;
    if (found.isDirectory()) throw cannotSave(path, "a directory has that name; move it away");
    if (found.isFile() && found.size === file.sizeBytes) {
      const hashOf = found.size >= limits.largeBytes ? hashLarge : hash;
      const sha256 = await hashOf({ path, seen: seenOf(found) }).catch((error: unknown) => {
        // It cannot be read, or is being written.
        if (errnoOf(error) !== "UPLOAD_INVALID") throw error;
      });
      if (sha256 === file.sha256) {
        if (isExecutable(found) !== file.isExecutable) withOtherMode.push(file);
        return true;
      }
    }
    obstacles.add(file.path);
    return false;
  };
}

/** On Windows and macOS, `A` and `a` are one file. */
function createNameCheck(): (path: string) => void {
  const folded = process.platform === "linux" ? undefined : new Set<string>();
  return (path) => {
    const key = folded && path.normalize().toLowerCase();
    const isTwin = key !== undefined && folded?.size === folded?.add(key).size;
    const why = isTwin ? "another name differs from it only in case" : whyUnsavable(path);
    if (why !== undefined) throw cannotSave(path, `${why}; get the data set on Linux`);
  };
}

function createWriter(root: string, obstacles: ReadonlySet<string>) {
  const descend = createDescent((path) => {
    const local = `${root}/${path}`;
    const found = lookAt(local);
    if (found?.isDirectory()) return true;
    if (found && obstacles.has(path)) unlinkSync(placeOf(local));
    mkdirSync(placeOf(local));
    return true;
  });
  return {
    makeDirectories: (path: string) => void descend(path),
    place(temporary: string, path: string): void {
      const local = `${root}/${path}`;
      descend(path);
      if (!obstacles.has(path) && lookAt(local)) throw inTheWay(root, [path]);
      renameSync(placeOf(temporary), placeOf(local));
    },
  };
}

function inTheWay(root: string, paths: readonly string[]): BlanketError {
  const message = `${root} has other content under the names ${firstNames(paths, 5)}; choose another directory, or replace them with --force.`;
  return new BlanketError("DOWNLOAD_FAILED", shownName(message), { path: paths[0] ?? root });
}

export function cannotSave(path: string, why: string, cause?: unknown): BlanketError {
  const message = shownName(`cannot save ${path}: ${why}.`);
  return new BlanketError("DOWNLOAD_FAILED", message, { path }, cause);
}
