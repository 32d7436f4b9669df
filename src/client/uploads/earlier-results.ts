// Which of the files in an uploaded directory came from downloads.

import { existsSync, readdirSync, statSync, type Stats } from "node:fs";
import { dirname, isAbsolute, join, posix, relative } from "node:path";

import { withSlashes } from "../../archive/local-name.ts";
import { orUndefined } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { limits } from "../../core/limits.ts";
import { isReservedPath } from "../../core/output/upload-path.ts";
import { isAsWritten, readRecord, recordPath } from "../files/download-record.ts";
import { itemsTableName } from "../files/items-table.ts";
import { realPathOf } from "../files/local-tree.ts";
import type { TreeEntry } from "./local-file.ts";

export interface EarlierResults {
  /** The real path of the `--get` directory, if it holds results but has no record of them. */
  readonly results?: string;
  /** Whether a download wrote this path of the tree, and it has not changed since. */
  readonly isDownloaded?: (path: string, found: Stats) => boolean;
}

/** What to leave out of the tree at `root`. That is nothing unless `get` is in it. */
export function earlierResults(root: string, get: string | undefined): EarlierResults {
  const realGet = get === undefined ? undefined : orUndefined(() => realPathOf(get));
  if (realGet === undefined) return {};
  const below = withSlashes(relative(realPathOf(root), realGet));
  if (below.split("/", 1)[0] === ".." || isAbsolute(below)) return {};
  const record = readRecord(realGet);
  if (below === "") {
    // Results in place are the next run's inputs. Blanket's own files are left out quietly.
    return {
      isDownloaded: (path, found) =>
        (isReservedPath(path) || path === itemsTableName) &&
        isAsWritten(record?.get(path), `${root}/${path}`, found),
    };
  }
  if (record === undefined)
    return holdsResults(realGet, 2 * (limits.workflowDepthMax + 1)) ? { results: realGet } : {};
  const inTree = new Map([...record].map(([path, one]) => [posix.join(below, path), one]));
  return { isDownloaded: (path, found) => isAsWritten(inTree.get(path), `${root}/${path}`, found) };
}

/**
 * Tells whether a download into `root` wrote this file, and it has not changed since. For a
 * directory, whose path ends with a slash, it tells whether a download wrote anything in it.
 */
export function resultsInPlace(root: string): (path: string) => boolean {
  let known: ReturnType<typeof read> | undefined;
  function read() {
    const record = readRecord(root);
    const holders = new Set<string>();
    for (const [path, { role }] of record ?? []) {
      if (role !== "result") continue;
      for (let at = path.indexOf("/"); at !== -1; at = path.indexOf("/", at + 1))
        holders.add(path.slice(0, at + 1));
    }
    return { record, holders };
  }
  return (path) => {
    known ??= read();
    if (path.endsWith("/")) return known.holders.has(path);
    const written = known.record?.get(path);
    return written?.role === "result" && isAsWritten(written, `${root}/${path}`);
  };
}

/**
 * Without a task's log, the directory holds only the user's own files, which may be inputs. A
 * group's results are nothing but folders, each with a member's results, and the tables.
 */
function holdsResults(directory: string, depthMax: number): boolean {
  if (existsSync(join(directory, "blanket.stdout.log"))) return true;
  if (depthMax === 0 || !statSync(directory, { throwIfNoEntry: false })?.isDirectory())
    return false;
  const names = readdirSync(directory).filter(
    (name) => name !== "items.tsv" && name !== itemsTableName,
  );
  return (
    names.length > 0 && names.every((name) => holdsResults(join(directory, name), depthMax - 1))
  );
}

/** A warning if the tree at `root` takes along the results of downloads to other directories. */
export function otherResults(
  root: string,
  entries: readonly TreeEntry[],
  get: string | undefined,
): string | undefined {
  const realRoot = realPathOf(root);
  if (!orUndefined(() => existsSync(dirname(recordPath(realRoot))))) return undefined;
  const realGet = get === undefined ? undefined : orUndefined(() => realPathOf(get));
  const holders = entries.filter(({ kind, path }) => {
    if (kind !== "directory") return false;
    const real = join(realRoot, path);
    if (real === realGet || !existsSync(recordPath(real))) return false;
    const record = readRecord(real);
    // A directory that no download created may have sources, with their results beside them.
    if (record?.has(".") !== true) return false;
    const prefix = `${path}/`;
    return entries.some(
      (one) =>
        one.local && one.path.startsWith(prefix) && record.has(one.path.slice(prefix.length)),
    );
  });
  const [first] = holders;
  if (first === undefined) return undefined;
  const more = holders.length > 1 ? ` and ${holders.length - 1} more` : "";
  return `sending the results of earlier downloads in ${shownName(join(root, first.path))}${more}; to leave them out, add a pattern to ${join(root, ".blanketignore")}.`;
}
