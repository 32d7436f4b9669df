// Ended attempts share their unchanged inputs by hard links, so that a job that is run again and
// again keeps one copy of them. Blobs are never linked, because later tasks are filled from them.

import { randomUUID } from "node:crypto";
import { linkSync, lstatSync, renameSync, type Stats } from "node:fs";
import { chown, lstat, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";

import { copyWithHoles, setModifiedAt } from "../../../archive/write-file.ts";
import { modifiedAtOf } from "../../../core/output/file-times.ts";
import { ifAccessible } from "../fault.ts";
import { inputListPath } from "../live-files.ts";
import { isRoot, systemError } from "../other-user.ts";
import { atEntry } from "../owner-access.ts";
import { createTaskTree, smallBytesMax, type TaskTree } from "../task-tree.ts";
import { readInputs, saveInputs, stampOf, type Input, type InputList } from "./input-list.ts";

/** The directory of the latest ended attempt of each user and upload, oldest first. */
export type Donors = Map<string, string>;

interface Donor {
  readonly tree: TaskTree;
  readonly list: InputList | undefined;
}

/** An input that is still what was placed. */
interface Unchanged {
  readonly path: string;
  readonly found: Stats;
  readonly input: Input;
}

const donorsMax = 10_000;

export async function shareInputs(directory: string, donors: Donors): Promise<void> {
  const list = await readInputs(directory);
  if (list === undefined || list.stage === "entered") return;
  const { uid } = await lstat(directory);
  const keyOf = (upload: string): string => `${uid} ${upload}`;
  const donorOf = donorReader(directory, donors);
  const tree = createTaskTree(directory);
  const unchanged = await updateUnchanged(tree, list, async (file) => {
    const { found, input } = file;
    const donor =
      found.isFile() && found.nlink === 1 ? await donorOf(keyOf(input.upload)) : undefined;
    const stamp = donor && (await replace(tree, file, donor));
    if (stamp === undefined) return undefined;
    return { ...input, stamp, modifiedAt: input.modifiedAt ?? modifiedAtOf(found) };
  });
  await saveInputs(directory, unchanged, "shared");
  for (const { upload } of unchanged.values()) {
    donors.delete(keyOf(upload));
    if (upload !== "") donors.set(keyOf(upload), directory);
  }
  for (const key of donors.keys()) if (donors.size > donorsMax) donors.delete(key);
}

export async function unshareInputs(directory: string): Promise<void> {
  const list = await readInputs(directory);
  if (list === undefined || list.stage === "entered") return;
  const tree = createTaskTree(directory);
  const unchanged = await updateUnchanged(tree, list, async (file) => {
    const { found, input } = file;
    const isShared = list.stage === "shared" && found.isFile() && found.nlink > 1;
    // A file keeps another task's time after that task was removed.
    if (!isShared && input.modifiedAt === undefined) return undefined;
    const { modifiedAt: _modifiedAt, ...rest } = input;
    return { ...rest, stamp: await separate(tree, file) };
  });
  await saveInputs(directory, unchanged, "entered");
}

/**
 * Returns the inputs that are unchanged. If `update` replaces one, it returns its new record.
 * Directories keep their times.
 */
async function updateUnchanged(
  tree: TaskTree,
  list: InputList,
  update: (file: Unchanged) => Promise<Input | undefined>,
): Promise<ReadonlyMap<string, Input>> {
  const unchanged = new Map<string, Input>();
  const times = new Map<string, number>();
  const touched = new Set<string>();
  try {
    // A list has each directory before its contents.
    for (const path of list.inputs.keys()) {
      const found = await ifAccessible(tree.root, tree.lstat(path));
      const input = found && list.unchanged(path, found);
      if (found === undefined || input === undefined) continue;
      if (found.isDirectory()) times.set(path, modifiedAtOf(found));
      const updated = await update({ path, found, input });
      if (updated !== undefined) touched.add(dirname(path));
      unchanged.set(path, updated ?? input);
    }
  } finally {
    for (const [path, time] of times) {
      if (!touched.has(path)) continue;
      const restored = tree.at(path, (place) => setModifiedAt(place, time));
      await ifAccessible(tree.root, restored);
    }
  }
  return unchanged;
}

/** Other users can pass through the parent directory, but cannot list it. */
function sparePath({ root }: TaskTree): string {
  return `${inputListPath(root)}.${randomUUID()}`;
}

/** Replaces a file with a copy that has its own time, and returns its stamp. */
async function separate(tree: TaskTree, { path, found, input }: Unchanged): Promise<string> {
  const spare = sparePath(tree);
  const copy = sparePath(tree);
  try {
    await tree.at(path, (from) => linkSync(from, spare));
    // A link that replaced the file can have its inode number.
    const linked = await lstat(spare);
    if (!linked.isFile() || linked.ino !== found.ino || linked.uid !== found.uid)
      throw systemError("EAGAIN");
    await copyWithHoles(spare, copy);
    if (isRoot()) await chown(copy, found.uid, found.gid);
    setModifiedAt(copy, input.modifiedAt ?? modifiedAtOf(found));
    const stamp = stampOf(await lstat(copy));
    await moveOver(tree, path, copy, found);
    return stamp;
  } finally {
    await Promise.all([spare, copy].map((each) => rm(each, { force: true })));
  }
}

/** Renames `from` to `path`. That frees the old file, which can take long if it is large. */
async function moveOver(tree: TaskTree, path: string, from: string, old: Stats): Promise<void> {
  if (old.size <= smallBytesMax) await tree.at(path, (to) => renameSync(from, to));
  else await atEntry(tree.root, join(tree.root, path), (to) => rename(from, to));
}

function donorReader(own: string, donors: Donors) {
  const known = new Map<string, Donor>();
  return async (key: string): Promise<Donor | undefined> => {
    const directory = donors.get(key);
    if (directory === undefined || directory === own) return undefined;
    if (!known.has(directory))
      known.set(directory, { tree: createTaskTree(directory), list: await readInputs(directory) });
    return known.get(directory);
  };
}

/** Returns the stamp of the link, or undefined if the file stays. */
async function replace(
  tree: TaskTree,
  { path, found, input }: Unchanged,
  donor: Donor,
): Promise<string | undefined> {
  if (donor.list?.stage !== "shared" || donor.list.inputs.get(path)?.upload !== input.upload)
    return undefined;
  // The link is checked at a place that no task can reach.
  const spare = sparePath(tree);
  try {
    await donor.tree.at(path, (from) => linkSync(from, spare));
    const twin = lstatSync(spare);
    if (!donor.list.unchanged(path, twin) || twin.mode !== found.mode || twin.uid !== found.uid)
      throw new Error("the files differ");
    await moveOver(tree, path, spare, found);
    return stampOf(twin);
  } catch {
    // The file system may have no hard links, or either directory may be gone.
    await rm(spare, { force: true });
    return undefined;
  }
}
