// Deletes and passes on the checkpoint files in the directories of ended attempts.

import { linkSync } from "node:fs";
import { lstat, mkdir, rm, unlink } from "node:fs/promises";
import { join } from "node:path";

import { bytesOf } from "../../../archive/name-bytes.ts";
import { undefinedIf } from "../../../core/errors.ts";
import { withParents } from "../../../core/output/checkpoint-paths.ts";
import type { SelectedEntry } from "../../../core/output/select.ts";
import type { SpareFiles } from "../../../ports/files.ts";
import type { Blobs } from "../blobs/blobs.ts";
import { diskFault, isAbsence } from "../fault.ts";
import { select } from "../outputs.ts";
import { atEntry } from "../owner-access.ts";
import { type TaskTree, walkTree } from "../task-tree.ts";
import { readInputs } from "./input-list.ts";
import { listTree } from "./trees.ts";

/** See `Files.dropSpareFiles`. Directories stay. */
export async function dropSpareFiles(
  blobs: Pick<Blobs, "hasBlob" | "readBlob">,
  root: string,
  { savedIn, patterns = [], uploads = [] }: SpareFiles,
): Promise<void> {
  const { tree, entries } = await select(root, patterns);
  const isListed = savedIn !== undefined && (await blobs.hasBlob(savedIn));
  const saved = isListed ? await listTree(blobs.readBlob(savedIn)) : [];
  const named = new Set([...entries, ...saved].map(({ path }) => path));
  const list = await readInputs(root);
  const inputs = [...(list?.inputs ?? [])].filter(
    ([, { isRestored, upload }]) => isRestored === true || uploads.includes(upload),
  );
  const placed = new Set(inputs.map(([path]) => path));
  const reachable = new Set([...named, ...placed].flatMap(withParents));
  if (reachable.size === 0) return;
  const whySkipped = async ({ path }: { path: string }) =>
    reachable.has(path) ? undefined : "other";
  function onError(path: string, error: unknown): void {
    if (!isAbsence(error)) throw diskFault(error, join(root, path));
  }
  // The walk follows no link, so it cannot leave the directory.
  for await (const { path, found } of walkTree(tree, onError, { whySkipped })) {
    const isSpare = named.has(path) || (placed.has(path) && list?.unchanged(path, found));
    if (isSpare && !found.isDirectory()) await atEntry(root, join(root, path), unlink);
  }
}

export interface FoundFiles {
  readonly tree: TaskTree;
  readonly entries: readonly SelectedEntry[];
}

/** Undefined if the directory has no such file. */
export async function findFiles(
  root: string,
  patterns: readonly string[],
): Promise<FoundFiles | undefined> {
  const found = await select(root, patterns);
  return found.entries.some(({ isDirectory }) => !isDirectory) ? found : undefined;
}

/**
 * Links the files into a directory that has no other writer, in place of what is there. This is the
 * first half of a rename: the old names go once the attempt has started, because its directory is
 * deleted if it never does. Returns the new paths.
 */
export async function linkFiles(
  { tree, entries }: FoundFiles,
  directory: string,
): Promise<readonly Buffer[]> {
  const linked: Buffer[] = [];
  for (const { path, isDirectory } of entries) {
    const target = bytesOf(`${directory}/${path}`);
    const there = await lstat(target).catch(undefinedIf("ENOENT"));
    if (isDirectory && there?.isDirectory()) continue;
    if (there) await rm(target, { recursive: true });
    if (isDirectory) {
      await mkdir(target, (await tree.lstat(path)).mode | 0o700);
      continue;
    }
    await tree.at(path, (from) => linkSync(from, target));
    linked.push(target);
  }
  return linked;
}
