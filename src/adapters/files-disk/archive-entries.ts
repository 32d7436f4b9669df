import type { Stats } from "node:fs";
import { join } from "node:path";

import { accessOf, closedBitsOf, type ArchiveEntry } from "../../archive/entry.ts";
import { innerLinkTarget, outerLinkText } from "../../archive/inner-link.ts";
import type { Omission } from "../../archive/omissions.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { logOrderName } from "../../core/log/order.ts";
import { type ExclusionCause, markersAbove, omissionOf } from "../../core/output/exclude.ts";
import { modifiedAtOf } from "../../core/output/file-times.ts";
import { isReservedPath } from "../../core/output/upload-path.ts";
import { hasAny, type WhyExcluded } from "./exclusions.ts";
import { diskFault, isAbsence } from "./fault.ts";
import { hasHole, isHoleMark } from "./log-holes.ts";
import { packedFile } from "./log-reading.ts";
import { emptyFile, openVisited } from "./open-result.ts";
import { linkTarget } from "./owner-access.ts";
import { walkTree, type TaskTree, type Visit } from "./task-tree.ts";

type OnOmission = (omission: Omission) => void;

/** Says what to do with an unchanged input: leave it out, or only name the upload that has it. */
export type Selection = (path: string, found: Stats) => "unwanted" | { upload: string } | undefined;

export interface Walk {
  readonly tree: TaskTree;
  readonly omit: OnOmission;
  readonly select?: Selection | undefined;
  readonly whyExcluded?: WhyExcluded | undefined;
  /** The time of a shared input, which is not that of its inode. */
  readonly ownTime?: (path: string, found: Stats) => number | undefined;
}

/**
 * Lists a task's directory recursively, sorted by name, each directory before its contents. Links
 * that leave the directory, pipes, sockets, devices and unreadable files are passed to `omit`
 * instead. Files that disappear during the walk are skipped. A log's hole, which could be terabytes
 * of zeros, is replaced by one line that says how much was dropped.
 */
export async function* archiveEntries(walk: Walk): AsyncGenerator<ArchiveEntry> {
  // A directory that is not wanted for its own sake appears only if something in it does.
  let parents: ArchiveEntry[] = [];
  const whySkipped = walk.whyExcluded && ((visit: Visit) => exclude(walk, visit));
  const visits = walkTree(walk.tree, (path, error) => skip(walk, path, error), { whySkipped });
  for await (const visit of visits) {
    const { path, found } = visit;
    const choice = walk.select?.(path, found);
    if (choice === "unwanted" && !found.isDirectory()) continue;
    const upload = typeof choice === "object" ? choice.upload : undefined;
    const entry = await entryOf(walk, visit, upload).catch((error) => skip(walk, path, error));
    if (entry === undefined) continue;
    parents = parents.filter((parent) => path.startsWith(`${parent.path}/`));
    if (choice === "unwanted") parents.push(entry);
    else {
      for (const parent of parents.splice(0)) yield parent;
      yield entry;
    }
  }
}

/** Names an excluded entry with its size, unless nothing of it would have been sent anyway. */
async function exclude(walk: Walk, visit: Visit): Promise<ExclusionCause | undefined> {
  const cause = await walk.whyExcluded?.(visit);
  if (cause === undefined) return undefined;
  let bytes: number | undefined;
  function count({ path, found }: Visit): void {
    if (walk.select?.(path, found) !== "unwanted")
      bytes = (bytes ?? 0) + (found.isFile() ? found.size : 0);
  }
  count(visit);
  const isDirectory = visit.found.isDirectory();
  if (isDirectory) {
    // An unreadable entry is no loss here.
    for await (const inner of walkTree(walk.tree, () => undefined, { below: visit.path }))
      count(inner);
  }
  if (bytes !== undefined) walk.omit(omissionOf({ path: visit.path, isDirectory, cause, bytes }));
  return cause;
}

/** Names an entry that cannot be read, unless it is gone. @throws if the disk has failed */
function skip({ tree, omit }: Walk, path: string, error: unknown): undefined {
  const cause = error instanceof BlanketError ? error.cause : error;
  if (!isAbsence(cause)) throw diskFault(error, join(tree.root, shownName(path)));
  const reason = unreadable[errnoOf(cause)];
  if (reason !== undefined) omit({ path: path || ".", reason, isLoss: true });
}

const unreadable: Readonly<Record<string, string>> = {
  EACCES: "the node's user has no permission to read it",
  ENAMETOOLONG: "its path is too long to open",
};

function specialKind(found: Stats): string {
  if (found.isSocket()) return "a socket";
  return found.isFIFO() ? "a named pipe" : "a device";
}

async function entryOf(
  { tree, omit, ownTime }: Walk,
  { path, found }: Visit,
  upload: string | undefined,
): Promise<ArchiveEntry | undefined> {
  const modifiedAt = ownTime?.(path, found) ?? modifiedAtOf(found);
  if (found.isDirectory())
    return { kind: "directory", path, closedBits: closedBitsOf(found.mode), modifiedAt };
  if (upload !== undefined)
    return { kind: "upload", path, target: upload, modifiedAt, ...accessOf(found.mode) };
  if (found.isFile()) return await fileOf({ tree, omit }, { path, found }, modifiedAt);
  if (!found.isSymbolicLink()) {
    omit({ path, reason: `it is ${specialKind(found)}`, isLoss: false });
    return undefined;
  }
  if (isHoleMark(path)) return undefined;
  const given = await tree.at(path, linkTarget);
  const target = innerLinkTarget(tree.root, path, given, tree.linkAt);
  if (target !== undefined) return { kind: "link", path, target, modifiedAt };
  // A virtual environment links to its machine's interpreter, and works nowhere else anyway.
  const isLoss = !(await hasAny(tree, markersAbove(path)));
  omit({ path, reason: `it is ${outerLinkText(given)}`, isLoss, isLink: true });
  return undefined;
}

async function fileOf(
  { tree, omit }: Walk,
  { path, found }: Visit,
  modifiedAt: number,
): Promise<ArchiveEntry | undefined> {
  // Logs are packed without their holes, which invalidates the recorded offsets.
  if (path === logOrderName && hasHole(tree.root)) return undefined;
  const file = found.size === 0 ? emptyFile(found) : await openVisited(tree, path);
  if (file?.kind !== "file") return undefined;
  const { sizeBytes, read } = packedFile(tree.root, path, file, omit);
  // Blanket's own files, such as the logs, are private only to the node.
  const access = accessOf(isReservedPath(path) ? found.mode | 0o044 : found.mode);
  return { kind: "file", path, sizeBytes, modifiedAt, read, ...access };
}
