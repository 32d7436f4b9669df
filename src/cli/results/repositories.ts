// A `.git` directory is one unit. A mixture of two repositories, or a backup among the refs of one,
// would damage it.

import {
  chmodSync,
  constants,
  copyFileSync,
  linkSync,
  mkdirSync,
  renameSync,
  rmdirSync,
  rmSync,
  type Stats,
  writeFileSync,
} from "node:fs";
import { posix } from "node:path";

import { bytesOf } from "../../archive/name-bytes.ts";
import { isGitObject, repositoryOf } from "../../client/files/git-files.ts";
import { listTree, lookAt } from "../../client/files/local-tree.ts";
import { errnoOf, orUndefined } from "../../core/errors.ts";
import type { Destination } from "./destination.ts";
import { isBehindLink, type LocalCopies } from "./local-copies.ts";
import { type Input, isAsSeen } from "./origins.ts";
import { type Comparer, isBelow, isSame } from "./versions.ts";

type Tree = ReadonlyMap<string, Stats>;

/** The uploaded repositories, each with the paths in it. */
export function repositoriesIn(inputs: ReadonlyMap<string, Input>): Map<string, string[]> {
  const repositories = new Map<string, string[]>();
  for (const path of inputs.keys()) {
    const repository = repositoryOf(path);
    if (repository === undefined) continue;
    if (!repositories.has(repository)) repositories.set(repository, []);
    repositories.get(repository)?.push(path);
  }
  return repositories;
}

export function filesIn(directory: string, path: string): Tree {
  return new Map([...listTree(directory, path)].filter(([, found]) => !found.isDirectory()));
}

/** A repository that did not get the task's changes. */
export interface Unapplied {
  readonly path: string;
  readonly cause: "differs" | "incomplete" | "replaced" | "unsent" | "rewritten";
}

/** Whether the task has changed the size of an object. Git never does, so it is likely damaged. */
export function hasRewrittenObject({ directory, staging }: Destination, path: string): boolean {
  return [...filesIn(staging, path)].some(
    ([one, { size }]) => isGitObject(one) && (lookAt(`${directory}/${one}`)?.size ?? size) !== size,
  );
}

export interface SentRepository {
  readonly path: string;
  /** Its files and links that were sent. */
  readonly sent: readonly string[];
  /** What the task removed. The staging directory has what it wrote. */
  readonly removed: readonly string[];
}

/**
 * Applies the task's changes to the repository that they were made on. Returns false, and changes
 * nothing, if that is no longer what was sent.
 */
export async function applyChanges(
  { directory, staging }: Destination,
  { byUser }: Comparer,
  { path, sent, removed }: SentRepository,
): Promise<boolean> {
  if (isBehindLink(directory, `${path}/HEAD`)) return false;
  const local = filesIn(directory, path);
  const written = [...filesIn(staging, path).keys()].filter((one) => !one.endsWith(".lock"));
  const wasSent = new Set(sent);
  const isUnseen = (one: string) => local.has(one) && !wasSent.has(one) && !isGitObject(one);
  // An ignore rule can keep a part of the repository from the task.
  if (written.some(isUnseen) || sent.some((one) => !local.has(one))) return false;
  if (written.some((one) => hasLinkAbove(local, one))) return false;
  for (const [one, found] of local) if ((await byUser(one, found)) === "changed") return false;
  return withIndexLock(`${directory}/${path}/index.lock`, () => {
    const now = filesIn(directory, path);
    if (now.size !== local.size + 1) return false;
    if (![...local].every(([one, found]) => isAsSeen(now.get(one), found))) return false;
    apply(directory, staging, written, removed);
    return true;
  });
}

function hasLinkAbove(files: Tree, path: string): boolean {
  for (let above = posix.dirname(path); above !== "."; above = posix.dirname(above))
    if (files.get(above)?.isSymbolicLink()) return true;
  return false;
}

/** Git's own lock keeps a commit from starting halfway. Returns false if Git holds it. */
function withIndexLock(lock: string, act: () => boolean): boolean {
  try {
    writeFileSync(bytesOf(lock), "", { flag: "wx" });
  } catch (error) {
    if (errnoOf(error) === "EEXIST") return false;
    throw error;
  }
  try {
    return act();
  } finally {
    rmSync(bytesOf(lock), { force: true });
  }
}

/** In this order, each ref has its objects at every moment. No object is removed or replaced. */
function apply(
  directory: string,
  staging: string,
  written: readonly string[],
  removed: readonly string[],
): void {
  function put(path: string): void {
    mkdirSync(bytesOf(`${directory}/${posix.dirname(path)}`), { recursive: true });
    // Windows cannot rename over a read-only file, and Git has many.
    if (process.platform === "win32") orUndefined(() => chmodSync(`${directory}/${path}`, 0o666));
    renameSync(bytesOf(`${staging}/${path}`), bytesOf(`${directory}/${path}`));
  }
  written.filter((path) => isGitObject(path) && !lookAt(`${directory}/${path}`)).forEach(put);
  written.filter(isPackedRefs).forEach(put);
  for (const path of removed.toSorted().toReversed()) {
    const place = `${directory}/${path}`;
    if (lookAt(place)?.isDirectory()) removeIfEmpty(place);
    else if (!isGitObject(path)) rmSync(bytesOf(place), { force: true });
  }
  written.filter((path) => !isGitObject(path) && !isPackedRefs(path)).forEach(put);
}

function isPackedRefs(path: string): boolean {
  return path.endsWith("/packed-refs");
}

export function removeIfEmpty(place: string): void {
  try {
    rmdirSync(bytesOf(place));
  } catch (error) {
    if (!["ENOTEMPTY", "EEXIST", "ENOENT", "ENOTDIR"].includes(errnoOf(error))) throw error;
  }
}

/**
 * Puts a whole repository in the place of one that it was not made from. Returns false, and changes
 * nothing, if that is the user's and must keep its name.
 */
export async function replaceRepository(
  destination: Destination,
  { kept }: LocalCopies,
  path: string,
  isInPlace: boolean,
): Promise<boolean> {
  const { directory, staging, present } = destination;
  const local = filesIn(directory, path);
  const fresh = filesIn(staging, path);
  const objects = [...kept].filter(([one]) => isBelow(one, path));
  for (const one of listTree(staging, path).keys()) present.add(one);
  const isComplete = objects.every(([one]) => local.has(one));
  const hasSameCount = local.size === fresh.size + objects.length;
  if (isComplete && hasSameCount && (await hasAll(destination, local, fresh))) return true;

  const isOwn = [...local].every(([one, found]) => destination.isResult(one, found));
  if (isInPlace && !isOwn) return false;
  for (const [one, { copy, source }] of objects) {
    const to = bytesOf(`${staging}/${one}`);
    try {
      linkSync(bytesOf(copy.path), to);
    } catch {
      // The copy is gone, or the file system has no hard links.
      copyFileSync(bytesOf(source.path), to, constants.COPYFILE_FICLONE);
    }
  }
  const isAsChecked = (backup: string) =>
    [...filesIn(directory, backup)].every(([one, found]) => {
      const checked = local.get(path + one.slice(backup.length));
      return checked?.size === found.size && checked.mtimeMs === found.mtimeMs;
    });
  destination.replace(path, (backup) => isOwn && isAsChecked(backup));
  return true;
}

async function hasAll({ directory, staging }: Destination, local: Tree, fresh: Tree) {
  for (const [path, found] of fresh) {
    const other = local.get(path);
    if (other === undefined) return false;
    if (!(await isSame(`${staging}/${path}`, found, `${directory}/${path}`, other))) return false;
  }
  return true;
}
