import { chmodSync, constants, rmSync } from "node:fs";
import { chmod, mkdir, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

import { createIncludeFilter } from "../../../archive/include-filter.ts";
import { copyWithHoles, setModifiedAt } from "../../../archive/write-file.ts";
import {
  contained,
  matchIncludes,
  type Placement,
} from "../../../config/task-type/match-includes.ts";
import { BlanketError, errnoOf } from "../../../core/errors.ts";
import { modifiedAtOf } from "../../../core/output/file-times.ts";
import { bytesOfAll } from "../../../core/output/large-files.ts";
import { resultFileName } from "../../../core/output/result.ts";
import { originalsName } from "../../../core/pack/report.ts";
import type { FileReference } from "../../../core/spec/file-reference.ts";
import { assertNoStrayInputs } from "../../../core/spec/group-files.ts";
import type { DirectoryPlan } from "../../../ports/directory-plan.ts";
import type { Blobs } from "../blobs/blobs.ts";
import { diskFault, isAbsence } from "../fault.ts";
import { assertRoom } from "../room.ts";
import { createTaskTree, walkTree } from "../task-tree.ts";
import { placeDataLinks } from "./data-links.ts";

type InputPlan = Pick<
  DirectoryPlan,
  "files" | "include" | "includeFrom" | "links" | "dependencies" | "restored"
>;
type BlobSource = Pick<Blobs, "pathOf" | "readBlob" | "hasBlob" | "dropSettledBlobs">;

/** Matches the four threads of libuv's pool. */
const copiesAtOnce = 4;

/** Like `placeFiles`, for a task that may be a pack. Its inputs get a directory of their own. */
export async function placeInputs(
  directory: string,
  plan: DirectoryPlan,
  ...rest: [blobs: BlobSource, taskUmask?: number]
): ReturnType<typeof placeFiles> {
  if (plan.manifest === undefined) return placeWithoutResult(directory, plan, ...rest);
  await writeFile(join(directory, plan.manifest.name), plan.manifest.text);
  if (isEmpty(plan)) return new Map();
  await mkdir(join(directory, originalsName));
  const uploads = await placeWithoutResult(join(directory, originalsName), plan, ...rest);
  return new Map(Array.from(uploads, ([path, sha256]) => [`${originalsName}/${path}`, sha256]));
}

/** After `--get .`, the uploads have the last run's result, to which the command would append. */
const placeWithoutResult: typeof placeFiles = async (directory, plan, ...rest) => {
  const uploads = await placeFiles(directory, plan, ...rest);
  if (!isEmpty(plan)) rmSync(join(directory, resultFileName), { force: true, recursive: true });
  return uploads;
};

export function isEmpty({ files, include, links = [] }: InputPlan): boolean {
  return files.length === 0 && include.length === 0 && links.length === 0;
}

/**
 * Copies includes and uploads into `directory`. The directory must be new and empty, so that no
 * link can redirect a write. Files are copied, not linked, because a task may modify them. An
 * upload overrides an include or an earlier upload with the same name. Returns the hash of the
 * upload that provides each file.
 */
export async function placeFiles(
  directory: string,
  plan: InputPlan,
  blobs: BlobSource,
  taskUmask?: number,
): Promise<ReadonlyMap<string, string>> {
  assertRoom(directory, bytesOfAll(plan.files), blobs.dropSettledBlobs);
  const placement = await findIncludes(plan.includeFrom, plan.include);
  const singles = plan.files.filter(({ unpack, isTimes }) => !unpack && !isTimes);
  for (const { path, sha256 } of singles) placement.set(contained(path), blobs.pathOf(sha256));
  const entries = [...placement];
  for (let next = 0; next < entries.length; next += copiesAtOnce) {
    const group = entries.slice(next, next + copiesAtOnce);
    await Promise.all(group.map(([path, source]) => copy(source, directory, path)));
  }
  let providers: ReadonlyMap<string, FileReference> = new Map(
    singles.map((one) => [one.path, one]),
  );
  for (const [path, source] of entries) {
    const upload = providers.get(path);
    const modifiedAt = upload ? upload.modifiedAt : modifiedAtOf(await stat(source));
    if (modifiedAt !== undefined) setModifiedAt(join(directory, path), modifiedAt);
  }
  for (const file of providers.values()) await setMode(join(directory, file.path), file);
  const closedBits = new Map(singles.map((one) => [one.path, one.private ? 0o077 : 0]));
  if (singles.length < plan.files.length) {
    // Trees come last, because they may contain links.
    const { unpackTrees } = await import("./trees.ts");
    providers = await unpackTrees(
      directory,
      plan.files,
      new Set(placement.keys()),
      blobs,
      closedBits,
    );
  }
  assertNoStrayInputs(providers, plan.dependencies ?? [], plan.restored);
  placeDataLinks(directory, plan.links);
  if (taskUmask !== undefined && !isEmpty(plan)) await widenModes(directory, closedBits, taskUmask);
  return new Map([...providers].map(([path, { sha256 }]) => [path, sha256]));
}

/** A root node creates only private files, and `--get` would copy those modes back. */
async function widenModes(
  directory: string,
  closedBits: ReadonlyMap<string, number>,
  umask: number,
): Promise<void> {
  const tree = createTaskTree(directory, Infinity);
  for await (const { path, found } of walkTree(tree, throwFault)) {
    const closed = closedBits.get(path) ?? (found.isDirectory() ? 0 : undefined);
    if (closed === undefined || found.isSymbolicLink()) continue;
    const widest = found.mode & constants.S_IXUSR ? 0o777 : 0o666;
    await tree.at(path, (place) => chmodSync(place, widest & ~closed & ~umask));
  }
}

function throwFault(path: string, error: unknown): never {
  throw diskFault(error, path);
}

export function findIncludes(from: string, patterns: DirectoryPlan["include"]): Promise<Placement> {
  return matchIncludes(from, patterns, faultUnlessAbsent, createIncludeFilter(from));
}

function faultUnlessAbsent(error: unknown, path: string): Error | undefined {
  return isAbsence(error) ? undefined : diskFault(error, path);
}

/** Everyone who may read an executable file may run it. */
async function setMode(path: string, file: FileReference): Promise<void> {
  if (!file.executable && !file.private) return;
  const mode = (await stat(path)).mode & (file.private ? 0o700 : 0o777);
  await chmod(path, file.executable ? mode | ((mode & 0o444) >> 2) : mode);
}

/** Copies an upload into the directory of a running task. */
export async function placeResult(directory: string, path: string, source: string): Promise<void> {
  await copy(source, directory, contained(path));
}

async function copy(source: string, directory: string, path: string): Promise<void> {
  const target = join(directory, path);
  try {
    if (path.includes("/")) await mkdir(dirname(target), { recursive: true });
    await copyWithHoles(source, target);
  } catch (error) {
    throw copyFault(error, source, path);
  }
}

function copyFault(error: unknown, source: string, path: string): BlanketError {
  const refused = (why: string) =>
    new BlanketError("FILE_UNKNOWN", `${path} ${why}.`, { path, source }, error);
  switch (errnoOf(error)) {
    case "ENOENT":
      return refused("is no longer on this node; submit the task with the file again");
    case "EEXIST":
    case "ENOTDIR":
    case "EISDIR":
      return refused("is used as both a file and a directory; rename one of them");
  }
  return diskFault(error, source);
}
