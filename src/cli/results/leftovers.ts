import { mkdirSync, renameSync, rmdirSync } from "node:fs";
import { posix } from "node:path";

import { bytesOf } from "../../archive/name-bytes.ts";
import { isAsWritten } from "../../client/files/download-record.ts";
import { repositoryOf } from "../../client/files/git-files.ts";
import { listTree, lookAt, namesIn } from "../../client/files/local-tree.ts";
import { type Destination, freeName } from "./destination.ts";
import { isBehindLink } from "./local-copies.ts";
import { directoriesAbove } from "./origins.ts";

export interface SetAside {
  /** A new directory, which `*` does not match. */
  readonly place: string;
  /** The top folders and files that it has something of. */
  readonly names: readonly string[];
}

/**
 * Moves away the results of other groups that this one lacks, so that a glob over the members'
 * folders finds only one run. They take their backups along. The user's own files stay.
 */
export function setAsideOtherGroups(
  destination: Destination,
  group: string,
  isInput: (path: string) => boolean,
): SetAside | undefined {
  const { directory } = destination;
  const at = (path: string) => `${directory}/${path}`;
  const stale = leftByOtherGroups(destination, group, isInput);
  if (stale.size === 0) return undefined;
  const place = freeName(directory, ".earlier", (n) => `.~${n}~`);
  mkdirSync(bytesOf(at(place)));
  for (const path of stale) {
    for (const parent of directoriesAbove(path)) {
      const mode = lookAt(at(parent))?.mode ?? 0o777;
      mkdirSync(bytesOf(at(`${place}/${parent}`)), { recursive: true, mode });
    }
    renameSync(bytesOf(at(path)), bytesOf(at(`${place}/${path}`)));
  }
  const names = namesIn(at(place)).toSorted();
  for (const name of names) removeEmptied(destination, name, place);
  destination.adopt(place);
  return { place, names };
}

function leftByOtherGroups(
  { directory, record, present, isResult }: Destination,
  group: string,
  isInput: (path: string) => boolean,
): ReadonlySet<string> {
  const stale = new Set<string>();
  for (const [path, written] of record) {
    if (written.role !== "result" || (written.group ?? group) === group) continue;
    // A part of a repository is of no use.
    const whole = repositoryOf(path) ?? path;
    if (present.has(whole) || isInput(whole) || isBehindLink(directory, path)) continue;
    const found = lookAt(`${directory}/${path}`);
    if (found === undefined || !isResult(path, found)) continue;
    stale.add(whole);
    for (let n = 1; lookAt(`${directory}/${whole}.~${n}~`); n += 1) stale.add(`${whole}.~${n}~`);
  }
  return stale;
}

/** Removes the empty directories below `top`, unless they are this run's or the user's. */
function removeEmptied({ directory, record, present }: Destination, top: string, aside: string) {
  for (const [path, found] of [...listTree(directory, top)].toReversed()) {
    const place = `${directory}/${path}`;
    if (!found.isDirectory() || present.has(path) || namesIn(place).length > 0) continue;
    const wasEmptied = lookAt(`${directory}/${aside}/${path}`) !== undefined;
    if (wasEmptied || record.has(path)) rmdirSync(bytesOf(place));
  }
}

/**
 * Forgets the recorded files that the user has changed or removed, and returns the results of
 * earlier downloads that this run lacks. A directory that it lacks as a whole stands for its files.
 */
export function sweepRecord(
  { directory, record, present }: Destination,
  isInput: (path: string) => boolean,
): readonly string[] {
  const leftovers = new Set<string>();
  const isCurrent = (path: string) => present.has(path) || isInput(path);
  for (const [path, written] of record) {
    if (present.has(path)) continue;
    if (!isAsWritten(written, `${directory}/${path}`)) record.delete(path);
    else if (written.role === "result" && !isCurrent(repositoryOf(path) ?? path)) {
      let name = path;
      for (let above = posix.dirname(path); above !== "."; above = posix.dirname(above)) {
        if (isCurrent(above) || record.get(above)?.role !== "directory") break;
        name = `${above}/`;
      }
      leftovers.add(name);
    }
  }
  return [...leftovers].toSorted();
}
