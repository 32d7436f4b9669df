import { existsSync, lstatSync } from "node:fs";
import { basename, dirname, join, relative, sep } from "node:path";

import { privateKind } from "../core/output/private-files.ts";
import { trackedDotenvs } from "./git.ts";
import { withSlashes } from "./local-name.ts";

/**
 * Keeps `.git`, untracked dotenv files and what `isUnwanted` tells out of the `files_to_include` of
 * a type in the directory `root`. Nothing that a pattern names is left out.
 */
export function createIncludeFilter(root: string, isUnwanted?: (path: string) => boolean) {
  const repositories = new Map<string, (path: string) => boolean>();
  const found = new Set<string>();

  function isTracked(path: string): boolean {
    let top = dirname(path);
    while (relative(root, top) !== "" && !existsSync(join(top, ".git"))) top = dirname(top);
    const tracks = repositories.get(top) ?? trackedDotenvs(top);
    repositories.set(top, tracks);
    return tracks(withSlashes(relative(top, path)));
  }

  function isLeftOut(path: string): boolean {
    if (isUnwanted?.(path)) return true;
    const name = basename(path);
    if (!name.startsWith(".")) return false;
    const isDirectory = lstatSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
    if (privateKind(name, isDirectory, () => isTracked(path)) !== undefined) found.add(path);
    return found.has(path);
  }

  function leavesOut(path: string, pattern: string): boolean {
    const named = new Set(["", ...pattern.split(/[/{},]/), ...pattern.split("/")]);
    const names = relative(root, path).split(sep);
    return names.some(
      (name, depth) => !named.has(name) && isLeftOut(join(root, ...names.slice(0, depth + 1))),
    );
  }

  /** Names the private files that no other pattern has included. */
  function notices(included: ReadonlyMap<string, string>): readonly string[] {
    const sources = [...included.values()];
    const paths = [...found].filter(
      (path) => !sources.some((source) => (source + sep).startsWith(path + sep)),
    );
    if (paths.length === 0) return [];
    return [`leaving out ${paths.join(", ")}; to send a path, name it in files_to_include`];
  }

  return { leavesOut, notices };
}
