import { createHash } from "node:crypto";
import { glob, stat } from "node:fs/promises";
import { basename, join } from "node:path";

import { errnoOf } from "../../core/errors.ts";
import { unknownStamp } from "../../core/group/named-files.ts";
import { limits } from "../../core/limits.ts";
import type { Files } from "../../ports/files.ts";

/** Most words of a command are no paths at all. */
const absentErrnos: ReadonlySet<unknown> = new Set(["ENOENT", "ENOTDIR", "ENAMETOOLONG", "ELOOP"]);

export const stampFiles: Files["stampFiles"] = async (directory, paths, trees) => {
  if ((await look(`${directory}/.`)) !== "directory") return undefined;
  const stamps: [string, string][] = [];
  for (const path of paths) {
    const stamp = await stampOf(directory, path, trees.includes(path));
    if (stamp !== undefined) stamps.push([path, stamp]);
  }
  return Object.fromEntries(stamps);
};

async function stampOf(directory: string, path: string, isTree: boolean) {
  const found = await look(join(directory, path));
  if (found === "directory")
    return isTree ? stampOfMatches(join(directory, path), ["**"]) : undefined;
  // In a command, brackets are mostly code, and braces can expand to millions of words.
  const isGlob = (isTree ? /[*?[{]/ : /^[^{]*[*?][^{]*$/).test(path);
  if (found !== undefined || !isGlob) return found;
  return stampOfMatches(directory, isTree ? [path, `${path}/**`] : [path]);
}

const isCache = (path: string) => basename(path) === "__pycache__";

/** Hidden files and Python's caches change without any edit, so they are left out. */
async function stampOfMatches(
  cwd: string,
  patterns: readonly string[],
): Promise<string | undefined> {
  const lines: string[] = [];
  for await (const path of glob(patterns, { cwd, exclude: isCache })) {
    const found = await look(join(cwd, path));
    if (found === unknownStamp || lines.length === limits.stampedFilesMax) return unknownStamp;
    if (found !== undefined && found !== "directory") lines.push(`${path}\0${found}`);
  }
  if (lines.length === 0) return undefined;
  return createHash("sha256").update(lines.toSorted().join("\0")).digest("hex").slice(0, 16);
}

/** The stamp of a regular file, or "directory". Undefined for anything else. */
async function look(path: string): Promise<string | undefined> {
  try {
    const found = await stat(path, { bigint: true });
    if (found.isDirectory()) return "directory";
    return found.isFile() ? `${found.size}:${found.mtimeNs}` : undefined;
  } catch (error) {
    return absentErrnos.has(errnoOf(error)) ? undefined : unknownStamp;
  }
}
