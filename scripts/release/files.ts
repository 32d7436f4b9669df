import { readdirSync } from "node:fs";
import { join, relative } from "node:path";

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
