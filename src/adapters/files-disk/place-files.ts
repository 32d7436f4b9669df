import { constants } from "node:fs";
import { chmod, copyFile, glob, mkdir, readdir, stat } from "node:fs/promises";
import { dirname, join, posix } from "node:path";

import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import type { DirectoryPlan } from "../../ports/files.ts";
import type { Blobs } from "./blobs.ts";
import { diskFault, errnoOf, isAbsence } from "./fault.ts";

/** Maps a destination in the task's directory to its source file. */
type Placement = Map<string, string>;

/** Matches the four threads of libuv's pool. */
const copiesAtOnce = 4;

/**
 * Copies includes and uploads into `directory`. The directory must be new and empty, so that no
 * link can redirect a write. Files are copied, not linked, because a task may modify them. An
 * upload overrides an include or an earlier upload with the same name.
 */
export async function placeFiles(
  directory: string,
  plan: DirectoryPlan,
  blobs: Pick<Blobs, "pathOf" | "read" | "has">,
): Promise<void> {
  const placement: Placement = new Map();
  for (const [pattern, destination] of plan.include) {
    await include(placement, plan.includeFrom, pattern, destination);
  }
  const singles = plan.files.filter(({ unpack }) => !unpack);
  for (const { path, sha256 } of singles) placement.set(contained(path), blobs.pathOf(sha256));
  const entries = [...placement];
  for (let next = 0; next < entries.length; next += copiesAtOnce) {
    const group = entries.slice(next, next + copiesAtOnce);
    await Promise.all(group.map(([path, source]) => copy(source, directory, path)));
  }
  for (const { path, executable } of singles) {
    if (executable) await makeExecutable(join(directory, path));
  }
  if (singles.length === plan.files.length) return;
  // Trees come last, because they may contain links.
  const { unpackTrees } = await import("./trees.ts");
  await unpackTrees(directory, plan.files, new Set(placement.keys()), blobs);
}

/** Lets everyone who may read the file execute it. */
async function makeExecutable(path: string): Promise<void> {
  const { mode } = await stat(path);
  await chmod(path, mode | ((mode & 0o444) >> 2));
}

/** Copies an upload into the directory of a running task. */
export async function placeResult(directory: string, path: string, source: string): Promise<void> {
  await copy(source, directory, contained(path));
}

async function copy(source: string, directory: string, path: string): Promise<void> {
  const target = join(directory, path);
  try {
    if (path.includes("/")) await mkdir(dirname(target), { recursive: true });
    await copyFile(source, target, constants.COPYFILE_FICLONE);
  } catch (error) {
    throw copyFault(error, source, path);
  }
}

function copyFault(error: unknown, source: string, path: string): BlanketError {
  const refused = (why: string) =>
    new BlanketError("FILE_UNKNOWN", `${path} ${why}.`, { path, source }, error);
  switch (errnoOf(error)) {
    case "ENOENT":
      return refused("is no longer on this node; submit the task with the file again");
    case "EEXIST":
    case "ENOTDIR":
    case "EISDIR":
      return refused("is used as both a file and a directory; rename one of them");
  }
  return diskFault(error, source);
}

/** Defense in depth: submission already rejects `..` and absolute paths. */
function contained(path: string): string {
  const normal = posix.normalize(path);
  const isOut = normal === ".." || normal.startsWith("../") || normal.startsWith("/");
  if (!isOut && normal !== "." && !path.includes("\0")) return normal;
  throw new BlanketError(
    "FILE_UNKNOWN",
    `${JSON.stringify(path)} is not a path inside the task's directory; use a relative path without "..".`,
    { path },
  );
}

/**
 * Preserves directories below the fixed part of the pattern: `lib/*` copies `lib/a/b.py` to
 * `a/b.py`. A pattern with `**` matches files one by one; other patterns copy directories whole.
 */
async function include(
  placement: Placement,
  from: string,
  pattern: string,
  destination: string,
): Promise<void> {
  const fixed = fixedPart(pattern);
  let found = 0;
  for await (const match of glob(pattern, { cwd: from })) {
    found += 1;
    const source = join(from, match);
    const path = posix.join(destination, posix.relative(fixed, match));
    await includeAt(placement, source, path, !pattern.includes("**"));
  }
  if (found > 0 || hasWildcard(pattern)) return;
  throw new BlanketError(
    "FILE_UNKNOWN",
    `files_to_include lists ${pattern}, which does not exist in ${from}; add the file or fix the path.`,
    { pattern, from },
  );
}

/** Skips special files, and links to directories because they can form cycles. */
async function includeAt(
  placement: Placement,
  source: string,
  path: string,
  takesDirectories: boolean,
): Promise<void> {
  const found = await statOf(source);
  if (found === undefined) return;
  if (found.isFile()) addFile(placement, path, source);
  if (!found.isDirectory() || !takesDirectories) return;
  for (const entry of await readdir(source, { withFileTypes: true })) {
    const below = join(source, entry.name);
    const isLinkedDirectory = entry.isSymbolicLink() && (await statOf(below))?.isDirectory();
    if (isLinkedDirectory === true) continue;
    await includeAt(placement, below, posix.join(path, entry.name), true);
  }
}

function addFile(placement: Placement, path: string, source: string): void {
  placement.set(contained(path), source);
  if (placement.size <= limits.includeFilesMax) return;
  throw new BlanketError(
    "FILE_UNKNOWN",
    `files_to_include matches more than ${limits.includeFilesMax} files; pack them into one tarball.`,
    { includeFilesMax: limits.includeFilesMax },
  );
}

async function statOf(path: string) {
  try {
    return await stat(path);
  } catch (error) {
    if (isAbsence(error)) return undefined;
    throw diskFault(error, path);
  }
}

const wildcard = /[*?[\]{}!()]/;

function hasWildcard(pattern: string): boolean {
  return wildcard.test(pattern);
}

/** The pattern's leading directories that contain no wildcard, excluding its last component. */
function fixedPart(pattern: string): string {
  const parts = pattern.split("/");
  const firstWild = parts.findIndex(hasWildcard);
  return parts.slice(0, firstWild === -1 ? parts.length - 1 : firstWild).join("/");
}
