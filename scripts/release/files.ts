import { chmodSync, existsSync, mkdirSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";

/** Contents by their path in the archive. */
export type Files = readonly (readonly [path: string, contents: string | Uint8Array])[];

/** The paths of all regular files, relative to `directory` and sorted. */
export function listFiles(directory: string): readonly string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(directory, join(entry.parentPath, entry.name)))
    .toSorted();
}

/** Like `listFiles`, but each path starts with `directory`. */
export function pathsIn(directory: string): readonly string[] {
  return listFiles(directory).map((path) => join(directory, path));
}

/** Writes them in order, with modes that do not depend on the umask. */
export function writeFiles(directory: string, files: Files): void {
  for (const [path, contents] of files) {
    const target = join(directory, path);
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, contents);
    chmodSync(target, isExecutable(path) ? 0o755 : 0o644);
    for (let parent = dirname(target); parent.startsWith(directory); parent = dirname(parent)) {
      chmodSync(parent, 0o755);
    }
  }
}

export function isExecutable(path: string): boolean {
  if (path.startsWith("node_modules/")) return path.endsWith("/bin/node");
  return existsSync(path) && (statSync(path).mode & 0o100) !== 0;
}
