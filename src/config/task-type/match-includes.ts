import { glob, readdir, stat } from "node:fs/promises";
import { join, posix, sep } from "node:path";

import { BlanketError } from "../../core/errors.ts";
import { hasWildcard, splitInclude } from "../../core/input/glob.ts";
import { limits } from "../../core/limits.ts";
import type { TaskType } from "../../core/task-type/task-type.ts";

/** Maps a destination in the task's directory to its source file. */
export type Placement = Map<string, string>;

export interface IncludeFilter {
  /** Whether to leave out a file or directory that `pattern` has reached. */
  readonly leavesOut?: (path: string, pattern: string) => boolean;
  /** Only a submitted file may include its whole directory. */
  readonly isSubmitted?: boolean;
}

interface Search extends IncludeFilter {
  readonly pattern: string;
  readonly placement: Placement;
  /** Makes the error for a path that cannot be examined, or returns nothing to skip the path. */
  readonly fault: (error: unknown, path: string) => Error | undefined;
}

/** Finds the files that `files_to_include` matches in the directory `from`. @throws FILE_UNKNOWN */
export async function matchIncludes(
  from: string,
  patterns: TaskType["filesToInclude"],
  fault: Search["fault"],
  filter?: IncludeFilter,
): Promise<Placement> {
  const placement: Placement = new Map();
  for (const [pattern, destination] of patterns)
    await include({ ...filter, pattern, placement, fault }, from, destination);
  return placement;
}

/** Defense in depth: submission already rejects `..` and absolute paths. */
export function contained(path: string): string {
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
async function include(search: Search, from: string, destination: string): Promise<void> {
  const { pattern } = search;
  const isWhole = /^\.(?:\/\.?)*$/.test(pattern);
  if (isWhole && search.isSubmitted) return includeAt(search, from, destination, true);
  const fixed = splitInclude(pattern).fixed.join("/");
  let found = 0;
  for await (const match of glob(pattern, { cwd: from })) {
    found += 1;
    const source = join(from, match);
    const path = posix.join(destination, posix.relative(fixed, match.replaceAll(sep, "/")));
    await includeAt(search, source, path, !pattern.includes("**"));
  }
  if (found > 0 || hasWildcard(pattern)) return;
  const problem = isWhole
    ? "works only in a submitted file; use * in a stored type"
    : `does not exist in ${from}; add the file or fix the path`;
  throw new BlanketError("FILE_UNKNOWN", `files_to_include lists ${pattern}, which ${problem}.`, {
    pattern,
    from,
  });
}

/** Skips special files, and links to directories because they can form cycles. */
async function includeAt(
  search: Search,
  source: string,
  path: string,
  takesDirectories: boolean,
): Promise<void> {
  if (search.leavesOut?.(source, search.pattern)) return;
  const found = await statOf(search, source);
  if (found === undefined) return;
  if (found.isFile()) addFile(search.placement, path, source);
  if (!found.isDirectory() || !takesDirectories) return;
  for (const entry of await readdir(source, { withFileTypes: true })) {
    const below = join(source, entry.name);
    if (entry.isSymbolicLink() && search.leavesOut?.(below, search.pattern)) continue;
    const isLinkedDirectory =
      entry.isSymbolicLink() && (await statOf(search, below))?.isDirectory();
    if (isLinkedDirectory === true) continue;
    await includeAt(search, below, posix.join(path, entry.name), true);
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

async function statOf({ fault }: Search, path: string) {
  try {
    return await stat(path);
  } catch (error) {
    const failure = fault(error, path);
    if (failure === undefined) return undefined;
    throw failure;
  }
}
