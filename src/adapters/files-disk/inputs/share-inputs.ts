// Ended attempts share their unchanged inputs by hard links, so that a job that is run again and
// again keeps one copy of them. Blobs are never linked, because later tasks are filled from them.

import type { Stats } from "node:fs";
import { chown, link, lstat, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";

import { copyWithHoles, setModifiedAt } from "../../../archive/write-file.ts";
import { modifiedAtOf } from "../../../core/output/file-times.ts";
import { ifAccessible } from "../fault.ts";
import { inputListPath } from "../live-files.ts";
import { isRoot, systemError } from "../other-user.ts";
import { atEntry, lstatBelow } from "../owner-access.ts";
import { readInputs, saveInputs, stampOf, type Input, type InputList } from "./input-list.ts";

/** The directory of the latest ended attempt that had each upload, oldest first. */
export type Donors = Map<string, string>;

interface Donor {
  readonly directory: string;
  readonly list: InputList | undefined;
}

const donorsMax = 10_000;

export async function shareInputs(directory: string, donors: Donors): Promise<void> {
  const list = await readInputs(directory);
  if (list === undefined || list.stage === "entered") return;
  const unchanged = new Map<string, Input>();
  const donorOf = donorReader(directory, donors);
  for (const path of list.inputs.keys()) {
    const found = await ifAccessible(directory, lstatBelow(directory, join(directory, path)));
    const input = found && list.unchanged(path, found);
    if (found === undefined || input === undefined) continue;
    const donor = found.isFile() && found.nlink === 1 ? await donorOf(input.upload) : undefined;
    const stamp = donor && (await replace(directory, path, { ...input, found }, donor));
    const modifiedAt = input.modifiedAt ?? modifiedAtOf(found);
    unchanged.set(path, stamp === undefined ? input : { ...input, stamp, modifiedAt });
  }
  await saveInputs(directory, unchanged, "shared");
  for (const { upload } of unchanged.values()) {
    donors.delete(upload);
    if (upload !== "") donors.set(upload, directory);
  }
  for (const upload of donors.keys()) if (donors.size > donorsMax) donors.delete(upload);
}

export async function unshareInputs(directory: string): Promise<void> {
  const list = await readInputs(directory);
  if (list === undefined || list.stage === "entered") return;
  const unchanged = new Map<string, Input>();
  for (const path of list.inputs.keys()) {
    const found = await ifAccessible(directory, lstatBelow(directory, join(directory, path)));
    const input = found && list.unchanged(path, found);
    if (found === undefined || input === undefined) continue;
    const isShared = list.stage === "shared" && found.isFile() && found.nlink > 1;
    const { upload, modifiedAt = modifiedAtOf(found) } = input;
    const isOwn = !isShared && modifiedAt === modifiedAtOf(found);
    const stamp = isOwn ? input.stamp : await separate(directory, path, found, modifiedAt);
    unchanged.set(path, { upload, stamp });
  }
  await saveInputs(directory, unchanged, "entered");
}

/** Replaces a file with a copy, and returns its stamp. */
async function separate(
  directory: string,
  path: string,
  found: Stats,
  modifiedAt: number,
): Promise<string> {
  const [spare, copy] = [`${inputListPath(directory)}.new`, `${inputListPath(directory)}.copy`];
  try {
    await atEntry(directory, join(directory, path), (from) => link(from, spare));
    if ((await lstat(spare)).ino !== found.ino) throw systemError("EAGAIN");
    await copyWithHoles(spare, copy);
    if (isRoot()) await chown(copy, found.uid, found.gid);
    setModifiedAt(copy, modifiedAt);
    const stamp = stampOf(await lstat(copy));
    await moveOver(directory, path, copy);
    return stamp;
  } finally {
    await Promise.all([spare, copy].map((each) => rm(each, { force: true })));
  }
}

/** Replaces the file at `path` with `from`, and keeps the time of its directory. */
async function moveOver(directory: string, path: string, from: string): Promise<void> {
  const parent = dirname(join(directory, path));
  const modifiedAt = modifiedAtOf(await lstatBelow(directory, parent));
  await atEntry(directory, join(directory, path), (to) => rename(from, to));
  await atEntry(directory, parent, async (place) => setModifiedAt(place, modifiedAt));
}

function donorReader(own: string, donors: Donors) {
  const lists = new Map<string, InputList | undefined>();
  return async (upload: string): Promise<Donor | undefined> => {
    const directory = donors.get(upload);
    if (directory === undefined || directory === own) return undefined;
    if (!lists.has(directory)) lists.set(directory, await readInputs(directory));
    return { directory, list: lists.get(directory) };
  };
}

/** Returns the stamp of the link, or undefined if the file stays. */
async function replace(
  directory: string,
  path: string,
  { upload, found }: { readonly upload: string; readonly found: Stats },
  donor: Donor,
): Promise<string | undefined> {
  if (donor.list?.stage !== "shared" || donor.list.inputs.get(path)?.upload !== upload)
    return undefined;
  // The link is checked at a place that no task can reach.
  const spare = `${inputListPath(directory)}.new`;
  try {
    await atEntry(donor.directory, join(donor.directory, path), (from) => link(from, spare));
    const twin = await lstat(spare);
    if (!donor.list.unchanged(path, twin) || twin.mode !== found.mode || twin.uid !== found.uid)
      throw new Error("the files differ");
    await moveOver(directory, path, spare);
    return stampOf(twin);
  } catch {
    // The file system may have no hard links, or either directory may be gone.
    await rm(spare, { force: true });
    return undefined;
  }
}
