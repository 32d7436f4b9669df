// Moves a complete download into the directory of `--get`, and never follows a link there.

import { rmSync, type Stats } from "node:fs";

import { backdateTree } from "../../archive/backdate.ts";
import { closedBitsOf } from "../../archive/entry.ts";
import { bytesOf } from "../../archive/name-bytes.ts";
import { createPace } from "../../archive/pace.ts";
import { isAsWritten } from "../../client/files/download-record.ts";
import { repositoryOf } from "../../client/files/git-files.ts";
import { lookAt, namesIn, stagingPrefix } from "../../client/files/local-tree.ts";
import { modifiedAtOf } from "../../core/output/file-times.ts";
import {
  type Change,
  isInCache,
  mergeAction,
  type Versions,
} from "../../core/output/merge-action.ts";
import { isReservedPath } from "../../core/output/upload-path.ts";
import type { Destination } from "./destination.ts";
import type { LocalCopies } from "./local-copies.ts";
import { isAsSeen, type Origins } from "./origins.ts";
import {
  applyChanges,
  filesIn,
  hasRewrittenObject,
  removeIfEmpty,
  replaceRepository,
  repositoriesIn,
  type SentRepository,
  type Unapplied,
} from "./repositories.ts";
import { type Comparer, isAfter, isBelow, isSame } from "./versions.ts";

export interface MergeDeps {
  readonly destination: Destination;
  readonly origins: Origins;
  readonly copies: LocalCopies;
  readonly comparer: Comparer;
  /** Nothing in a repository was left out, so an input that it lacks was removed by the task. */
  readonly isWhole: boolean;
}

export interface Merged {
  readonly unapplied: readonly Unapplied[];
  /** The sources that changed during the run, if results were dated before it for that reason. */
  readonly edited: readonly string[];
  /** The number of existing entries that are not among the results. */
  readonly others: number;
}

interface Merge extends MergeDeps {
  /** What the task did to the inputs in place that arrived with their content. */
  readonly byTask: ReadonlyMap<string, Change>;
  /** The sources that changed during the run. */
  readonly edited: readonly string[];
  readonly unapplied: Unapplied[];
  readonly pace: () => Promise<void> | undefined;
  others: number;
}

export async function mergeDownload(deps: MergeDeps): Promise<Merged> {
  const { destination, origins, copies } = deps;
  const { staging } = destination;
  const byTask = await dropUntouched(deps);
  const unapplied = await mergeSentRepositories(deps, byTask);
  for (const [path, { kind }] of [...copies.arrivals].toReversed()) {
    if (kind === "directory" && origins.inPlace.get(path)?.kind === "directory")
      removeIfEmpty(`${staging}/${path}`);
  }
  // A result is newer than an edit that it was made without, so `make` would not rebuild it.
  const isAtRisk = origins.inPlace.size > 0 && !namesIn(staging).every(isReservedPath);
  const changes = isAtRisk ? await origins.changes() : [];
  const edited = changes.filter((path) => repositoryOf(`${path}/`) === undefined);
  if (edited.length > 0) await backdateTree(staging, () => undefined, origins.scannedAt);
  const merge: Merge = { ...deps, byTask, edited, unapplied, pace: createPace(), others: 0 };
  await mergeDirectory(merge, "");
  updateKept(deps);
  return { unapplied, edited, others: merge.others };
}

/** Finds the inputs that the node could not tell from results, and removes them from staging. */
async function dropUntouched({ destination, copies, comparer }: MergeDeps) {
  const byTask = new Map<string, Change>();
  const pace = createPace();
  for (const [path, arrival] of copies.arrivals) {
    destination.present.add(path);
    const place = `${destination.staging}/${path}`;
    const found = arrival.kind === "file" || arrival.kind === "link" ? lookAt(place) : undefined;
    if (found === undefined) continue;
    const change = await comparer.byTask(path, arrival, place, found);
    byTask.set(path, change);
    // A new time is no reason to bring back a directory, or to change a repository.
    const isUnwanted =
      change === "touched" &&
      (repositoryOf(path) !== undefined || !lookAt(`${destination.directory}/${path}`));
    if (change === "untouched" || isUnwanted) rmSync(bytesOf(place));
    await pace();
  }
  return byTask;
}

/** Returns the repositories that the task changed in vain. */
async function mergeSentRepositories(
  { destination, origins, copies: { arrivals }, comparer, isWhole }: MergeDeps,
  byTask: ReadonlyMap<string, Change>,
): Promise<Unapplied[]> {
  const { staging } = destination;
  const isUntouched = (one: string) =>
    arrivals.has(one) && (byTask.get(one) ?? "untouched") === "untouched";

  async function tryApply(repository: SentRepository): Promise<Unapplied["cause"] | undefined> {
    if (!isWhole) return "incomplete";
    if (!repository.sent.some(isUntouched)) return "replaced";
    if (hasRewrittenObject(destination, repository.path)) return "rewritten";
    return (await applyChanges(destination, comparer, repository)) ? undefined : "differs";
  }

  const unapplied: Unapplied[] = [];
  for (const [path, paths] of repositoriesIn(origins.inPlace)) {
    if (arrivals.get(path)?.kind !== "directory" || !lookAt(`${staging}/${path}`)) continue;
    const sent = paths.filter((one) => origins.inPlace.get(one)?.kind !== "directory");
    const removed = paths.filter((one) => !arrivals.has(one));
    const hasRemoved = removed.some((one) => origins.inPlace.get(one)?.kind !== "directory");
    if (hasRemoved || filesIn(staging, path).size > 0) {
      const cause = await tryApply({ path, sent, removed });
      if (cause !== undefined) unapplied.push({ path, cause });
    }
    rmSync(bytesOf(`${staging}/${path}`), { recursive: true, force: true });
  }
  return unapplied;
}

/** `prefix` is empty, or ends with a slash. */
async function mergeDirectory(merge: Merge, prefix: string): Promise<void> {
  const { directory, staging, present } = merge.destination;
  const names = new Set(namesIn(`${staging}/${prefix}`));
  const isOther = (name: string) =>
    !names.has(name) && !name.startsWith(stagingPrefix) && !/\.~\d+~$/.test(name);
  merge.others += namesIn(`${directory}/${prefix}`).filter(
    (name) => isOther(name) && !merge.copies.kept.has(prefix + name),
  ).length;
  for (const name of names) {
    const fresh = lookAt(`${staging}/${prefix}${name}`);
    present.add(prefix + name);
    if (fresh !== undefined) await mergeEntry(merge, prefix + name, fresh);
    await merge.pace();
  }
}

async function mergeEntry(merge: Merge, path: string, fresh: Stats): Promise<void> {
  const { destination, origins, copies } = merge;
  const place = `${destination.directory}/${path}`;
  const isInput = origins.inPlace.get(path)?.kind === "directory";
  // The user has removed the directory, but the task wrote to it.
  if (fresh.isDirectory() && isInput && lookAt(place) === undefined)
    destination.makeDirectory(path);
  const found = lookAt(place);
  if (!fresh.isDirectory() || !found?.isDirectory()) return mergeOne(merge, path, fresh, found);
  if (repositoryOf(`${path}/`) === path) {
    const isInPlace = origins.inPlace.size > 0;
    if (origins.isUnsent(path)) merge.unapplied.push({ path, cause: "unsent" });
    else if (!(await replaceRepository(destination, copies, path, isInPlace)))
      merge.unapplied.push({ path, cause: "replaced" });
    return;
  }
  await mergeDirectory(merge, `${path}/`);
  const merged = lookAt(place);
  if (!isInput && merged !== undefined && isAsWritten(destination.record.get(path), place, merged))
    destination.setTime(path, merged, modifiedAtOf(fresh));
}

async function mergeOne(
  merge: Merge,
  path: string,
  fresh: Stats,
  found: Stats | undefined,
): Promise<void> {
  const { destination } = merge;
  const place = `${destination.directory}/${path}`;
  const versions = await versionsOf(merge, path, fresh, found);
  // Comparing a large file takes long enough for the user to save it again.
  const now = found && lookAt(place);
  const action = mergeAction(
    found === undefined || isAsSeen(now, found) ? versions : afterEdit(versions, now),
  );
  const isAsFound = (backup: string) => {
    const moved = lookAt(`${destination.directory}/${backup}`);
    return moved?.ino === now?.ino && moved?.size === now?.size && moved?.mtimeMs === now?.mtimeMs;
  };
  switch (action) {
    case "keep":
      return;
    case "add":
      return destination.add(path);
    case "update":
      if (now === undefined || !canUpdate(now, fresh)) return destination.replace(path, isAsFound);
      return destination.setTime(path, now, modifiedAtOf(fresh));
    case "replace":
      return destination.replace(path, isAsFound);
    case "back-up":
      return destination.replace(path);
    case "conflict":
      return isInCache(path) ? undefined : destination.saveBeside(path);
  }
}

async function versionsOf(
  { destination, origins, comparer, byTask, edited }: Merge,
  path: string,
  fresh: Stats,
  found: Stats | undefined,
): Promise<Versions> {
  const { directory, staging } = destination;
  const task = byTask.get(path) ?? "changed";
  const isInPlace = origins.inPlace.size > 0;
  const hasEdits = found?.isDirectory() === true && edited.some((one) => isBelow(one, path));
  const user = hasEdits ? "changed" : await comparer.byUser(path, found);
  if (found === undefined) return { task, user, local: "absent", downloaded: "no", isInPlace };
  const isEqual = await isSame(`${staging}/${path}`, fresh, `${directory}/${path}`, found);
  const written = destination.record.get(path);
  const isRecent = written?.role === "result" && isAfter(written, origins.scannedAt);
  const when = isRecent ? "meanwhile" : "earlier";
  const downloaded = destination.isResult(path, found) ? when : "no";
  const isUnsent = origins.isUnsent(path);
  return { task, user, local: isEqual ? "same" : "different", downloaded, isInPlace, isUnsent };
}

function afterEdit(versions: Versions, now: Stats | undefined): Versions {
  const user = versions.isInPlace ? "changed" : "untouched";
  return { ...versions, user, local: now === undefined ? "absent" : "different", downloaded: "no" };
}

/** A file that has become private must not stay readable, and other names share a file's time. */
function canUpdate(found: Stats, fresh: Stats): boolean {
  if (found.isFile() && (found.mode & closedBitsOf(fresh.mode)) !== 0) return false;
  return (
    modifiedAtOf(found) === modifiedAtOf(fresh) || (found.nlink === 1 && found.uid === fresh.uid)
  );
}

/** The copies of inputs get the times that the task saw. */
function updateKept({ destination, copies }: MergeDeps): void {
  const owner = lookAt(destination.staging)?.uid;
  for (const [path, { copy, modifiedAt }] of copies.kept) {
    destination.present.add(path);
    if (modifiedAt === undefined || modifiedAt === modifiedAtOf(copy.seen)) continue;
    const found = lookAt(copy.path);
    if (found?.nlink === 1 && found.uid === owner && isAsSeen(found, copy.seen))
      destination.setTime(path, found, modifiedAt);
  }
}
