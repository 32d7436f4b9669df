// Lists the files of a `put`, in the order of the manifest. The calls block, which is several times
// as fast for small files.

import { accessSync, constants, type Dirent, readdirSync, realpathSync, statSync } from "node:fs";
import { basename, sep } from "node:path";

import { trackedDotenvs } from "../../archive/git.ts";
import { localAccessOf } from "../../archive/local-script.ts";
import { bytesOf, nameOf } from "../../archive/name-bytes.ts";
import { createPace } from "../../archive/pace.ts";
import { assertFileCount } from "../../core/data/manifest.ts";
import { BlanketError, errnoOf, orUndefined } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { privateKind } from "../../core/output/private-files.ts";
import { firstNames } from "../../present/count.ts";
import type { Observer } from "../api/observer.ts";
import { linkText } from "../files/local-tree.ts";
import { changed, type LocalFile, whyUnreadable } from "../uploads/local-file.ts";

export interface SourceFile extends LocalFile {
  readonly isExecutable: boolean;
}

/** Keeps no object for each file, so that millions of them fit in memory. */
export interface Source {
  /** As the user wrote it. */
  readonly root: string;
  /** As in the manifest. That of an empty directory ends with `/`. */
  readonly paths: readonly string[];
  readonly bytes: number;
  readonly leftOut: readonly string[];
  /** Undefined for a directory. */
  at(index: number): SourceFile | undefined;
}

interface Walk {
  readonly root: string;
  readonly paths: string[];
  readonly leftOut: string[];
  readonly problems: Problem[];
  pause(): Promise<void> | undefined;
}

interface Problem {
  readonly path: string;
  readonly why: string;
}

interface Folder {
  /** Its path in the data set, which is empty at the top. */
  readonly prefix: string;
  /** The real paths of it and of the directories that lead to it. */
  readonly chain: readonly string[];
  readonly isTracked: (path: string) => boolean;
}

/** Size, mtime, ctime, inode, device, and whether it is executable. */
const numbersPerFile = 6;

/** An interrupted `get` leaves parts of files in such a directory. */
export const dataStagingPrefix = ".blanket-data-";

/** Follows every link. @throws UPLOAD_INVALID with what cannot be sent, UPLOAD_TOO_LARGE */
export async function scanSource(root: string, { signal, onProgress }: Observer): Promise<Source> {
  const pace = createPace();
  const paths: string[] = [];
  function report(): void {
    onProgress?.({ phase: "listing", done: paths.length });
    signal?.throwIfAborted();
  }
  const walk: Walk = { root, paths, leftOut: [], problems: [], pause: () => pace()?.then(report) };
  const isDirectory = guarded(walk, root, () => statSync(placeOf(root)).isDirectory());
  // All names come first, so that too many of them are refused soon.
  if (isDirectory === true) await list(walk, { prefix: "", chain: [], isTracked: () => false });
  if (isDirectory === false) walk.paths.push(basename(root));
  const source = await measure(walk, (path) => (isDirectory ? below(root, path) : root));
  if (walk.problems.length > 0) throw cannotPut(walk.problems);
  if (source.paths.every((path) => path.endsWith("/"))) throw hasNoFiles(walk);
  return source;
}

/** `join` would resolve `link/..` differently than the system. */
function below(root: string, path: string): string {
  return root.endsWith("/") || root.endsWith(sep) ? root + path : root + sep + path;
}

async function list(walk: Walk, outer: Folder): Promise<void> {
  const { prefix } = outer;
  const local = below(walk.root, prefix);
  const found = guarded(walk, local, () => ({
    real: nameOf(realpathSync.native(placeOf(local), "buffer")),
    entries: readdirSync(placeOf(local), { withFileTypes: true, encoding: "buffer" }),
  }));
  if (found === undefined) return;
  if (outer.chain.includes(found.real)) {
    const why = `a cycle of links, which leads back to ${found.real}`;
    return void walk.problems.push({ path: local, why });
  }
  assertFileCount(walk.paths.length + found.entries.length);
  // With a slash after the name of each directory, the whole list comes out sorted.
  const names = found.entries
    .map((entry) => markedName(local, entry))
    .filter((name) => !name.startsWith(dataStagingPrefix))
    .toSorted();
  const isTop = prefix === "" || names.includes(".git") || names.includes(".git/");
  const isTracked = isTop ? trackerAt(local, prefix) : outer.isTracked;
  const chain = [...outer.chain, found.real];
  const countBefore = walk.paths.length;
  for (const name of names) {
    const path = prefix + name;
    const isDirectory = name.endsWith("/");
    const kind = privateKind(name.replace(/\/$/, ""), isDirectory, () => isTracked(path));
    if (kind !== undefined) walk.leftOut.push(path);
    else if (isDirectory) await list(walk, { prefix: path, chain, isTracked });
    else walk.paths.push(path);
  }
  if (walk.paths.length === countBefore && prefix !== "") walk.paths.push(prefix);
  assertFileCount(walk.paths.length);
  await walk.pause();
}

/** A link that leads nowhere counts as a file, and `measure` reports it. */
function markedName(directory: string, entry: Dirent<Buffer>): string {
  const name = nameOf(entry.name);
  const isDirectory = entry.isSymbolicLink()
    ? orUndefined(() => statSync(placeOf(directory + name)).isDirectory())
    : entry.isDirectory();
  return isDirectory ? `${name}/` : name;
}

function trackerAt(directory: string, prefix: string): Folder["isTracked"] {
  const isTracked = trackedDotenvs(directory);
  return (path) => isTracked(path.slice(prefix.length));
}

async function measure(walk: Walk, localOf: (path: string) => string): Promise<Source> {
  const { root, paths, leftOut } = walk;
  const numbers = new Float64Array(numbersPerFile * paths.length);
  let bytes = 0;
  for (const [index, path] of paths.entries()) {
    if (path.endsWith("/")) continue;
    const local = localOf(path);
    guarded(walk, local, () => {
      const stats = statSync(placeOf(local));
      if (!stats.isFile()) {
        const kind = stats.isSocket() ? "socket" : stats.isFIFO() ? "named pipe" : "device";
        return void walk.problems.push({ path: local, why: `a ${kind}` });
      }
      accessSync(placeOf(local), constants.R_OK);
      const { size, mtimeMs, ctimeMs, ino, dev, mode } = stats;
      const { isExecutable } = localAccessOf(local, mode);
      numbers.set([size, mtimeMs, ctimeMs, ino, dev, Number(isExecutable)], numbersPerFile * index);
      bytes += size;
    });
    await walk.pause();
  }
  function at(index: number): SourceFile | undefined {
    const path = paths[index];
    if (path === undefined || path.endsWith("/")) return undefined;
    const get = (field: number) => numbers[numbersPerFile * index + field] ?? 0;
    const seen = { size: get(0), mtimeMs: get(1), ctimeMs: get(2), ino: get(3), dev: get(4) };
    return { path: localOf(path), seen, isExecutable: get(5) === 1 };
  }
  return { root, paths, bytes, leftOut, at };
}

/** A new hard link changes a file's ctime, so that does not count. @throws UPLOAD_INVALID */
export async function assertUnchanged(source: Source, { signal }: Observer): Promise<void> {
  const pace = createPace();
  for (const index of source.paths.keys()) {
    const file = source.at(index);
    if (file === undefined) continue;
    const now = orUndefined(() => statSync(placeOf(file.path)));
    if (now?.size !== file.seen.size || now.mtimeMs !== file.seen.mtimeMs) throw changed(file.path);
    await pace();
    signal?.throwIfAborted();
  }
}

/** Node.js takes a string faster than a buffer. */
export function placeOf(path: string): string | Buffer {
  return path.includes("\0") ? bytesOf(path) : path;
}

function guarded<T>(walk: Walk, path: string, act: () => T): T | undefined {
  try {
    return act();
  } catch (error) {
    const target = orUndefined(() => linkText(path));
    const cause = errnoOf(error) === "ELOOP" ? "a cycle of links" : whyUnreadable(error);
    walk.problems.push({ path, why: target ? `a link to ${target}: ${cause}` : cause });
    return undefined;
  }
}

function cannotPut(problems: readonly Problem[]): BlanketError {
  const each = problems.map(({ path, why }) => `${path} (${why})`);
  const message = `cannot put ${shownName(firstNames(each, 10))}; a data set takes only readable files and directories, and links to them.`;
  return new BlanketError("UPLOAD_INVALID", message, { path: problems[0]?.path });
}

function hasNoFiles({ root, leftOut }: Walk): BlanketError {
  const other = leftOut.length === 0 ? "" : ` other than ${firstNames(leftOut, 3)}`;
  const message = `${root} has no files${other}; check the path, and that its disk is mounted.`;
  return new BlanketError("UPLOAD_INVALID", shownName(message), { path: root });
}
