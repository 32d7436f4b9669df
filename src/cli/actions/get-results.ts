import { createHash } from "node:crypto";
import { accessSync, constants, createReadStream, existsSync, statSync, type Stats } from "node:fs";
import { lstat, mkdtemp, readdir, readlink, rename, rm } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";

import { closedBitsOf } from "../../archive/entry.ts";
import { makeDirectory, whyUnusable } from "../../archive/make-directory.ts";
import { nameOf } from "../../archive/name-bytes.ts";
import type { Unpacked } from "../../archive/unpack.ts";
import type { Client } from "../../client/client.ts";
import { isArchiveName } from "../../client/files/save-archive.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { harmless } from "../../present/harmless.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { shortId } from "../present/short-id.ts";
import { say } from "../terminal/terminal.ts";
import { createLocalCopies, type LocalCopies, type Sent } from "../uploads/local-copies.ts";
import { reportOmissions } from "./omissions.ts";
import { savedSentence, untilStopped, saveShown } from "./save.ts";

interface Merged extends Unpacked {
  /** The new names of the existing files that a result replaced. */
  readonly backups: readonly string[];
  /** Existing entries that are not among the results. */
  readonly others: number;
}

/** Downloads into an empty directory. */
type Save = (directory: string) => Promise<Unpacked>;

type Tally = { backups: string[]; others: number; readonly kept: LocalCopies["kept"] };

interface GetOptions {
  readonly quiet?: boolean | undefined;
  readonly changed?: boolean | undefined;
  readonly sent?: Sent | undefined;
}

/** Checks the directory of `--get` without creating it. @throws COMMAND_INVALID */
export function checkResultDirectory(directory: string): void {
  if (directory === "" || directory === "-" || isArchiveName(directory)) {
    throw invalidFlag("--get", directory, "name a directory; `blanket get` can save a tarball");
  }
  let nearest = resolve(directory);
  while (!existsSync(nearest)) nearest = dirname(nearest);
  if (!statSync(nearest).isDirectory()) {
    throw invalidFlag("--get", directory, "a file is in the way, so choose another path");
  }
  try {
    accessSync(nearest, constants.W_OK | constants.X_OK);
  } catch (error) {
    throw invalidFlag("--get", directory, `${whyUnusable(error)}, so choose another path`);
  }
}

/** Downloads an ended task's directory for `--get`. Reports on stderr, because stdout is taken. */
export async function getResults(
  client: Client,
  task: TaskView,
  directory: string,
  { quiet, changed = false, sent }: GetOptions,
): Promise<void> {
  const [{ id }, isQuiet] = [task, quiet === true];
  const copies = createLocalCopies(client, changed ? new Map() : (sent ?? new Map()), directory);
  const save: Save = (place) => saveShown(client, task, place, { changed, copies });
  const merged = await untilStopped(client, () => mergeResults(save, directory, copies.kept));
  const { backups, others, omissions } = merged;
  if (!isQuiet) say(savedSentence(id, directory, merged));
  if (backups.length > 0) {
    const more = backups.length > 3 ? ` and ${backups.length - 3} more` : "";
    say(`kept the replaced files as ${harmless(backups.slice(0, 3).join(", "))}${more}`);
  }
  if (others > 0 && !isQuiet && !changed)
    say(`${directory} also contains files that are not from this task`);
  reportOmissions(shortId(id), omissions);
}

/**
 * Downloads results into a directory that may have other contents. Nothing is deleted: an existing
 * file that differs from a result is renamed to `NAME.~N~`, as `cp --backup=numbered` does. The
 * directory changes only after the download is complete.
 * @throws DOWNLOAD_FAILED
 */
async function mergeResults(save: Save, directory: string, kept: Tally["kept"]): Promise<Merged> {
  let staging: string | undefined;
  try {
    await makeDirectory(directory);
    staging = await mkdtemp(join(directory, ".blanket-download-"));
    const unpacked = await save(staging);
    // The staging directory is itself an entry that is not among the results.
    const tally: Tally = { backups: [], others: -1, kept };
    await merge(Buffer.from(staging), Buffer.from(directory), tally);
    const bytes = [...kept.values()].reduce((sum, size) => sum + size, unpacked.bytes);
    return { ...unpacked, ...tally, files: unpacked.files + kept.size, bytes };
  } catch (error) {
    if (error instanceof BlanketError) throw error;
    const message = `cannot save the results to ${directory} (${whyUnusable(error)}); download them with \`blanket get\`.`;
    throw new BlanketError("DOWNLOAD_FAILED", message, { place: directory }, error);
  } finally {
    if (staging !== undefined) await rm(staging, { recursive: true, force: true });
  }
}

/** Paths are bytes, because a result's name need not be UTF-8. Never follows a link. */
async function merge(from: Buffer, to: Buffer, tally: Tally): Promise<void> {
  const paths = (await readdir(to, "buffer")).map((name) => `${nameOf(to)}/${nameOf(name)}`);
  tally.others += paths.filter((path) => !/\.~\d+~$/.test(path) && !tally.kept.has(path)).length;
  for (const name of await readdir(from, "buffer")) {
    const source = Buffer.concat([from, Buffer.from("/"), name]);
    const target = Buffer.concat([to, Buffer.from("/"), name]);
    const existing = await lstat(target).catch(undefinedIf("ENOENT"));
    if (existing !== undefined) {
      tally.others -= 1;
      const fresh = await lstat(source);
      if (existing.isDirectory() && fresh.isDirectory()) {
        await merge(source, target, tally);
        continue;
      }
      if (!(await isSame(source, fresh, target, existing)))
        tally.backups.push(await backUp(target));
      // A file that has become private must not stay readable.
      else if ((existing.mode & closedBitsOf(fresh.mode)) === 0) continue;
    }
    await rename(source, target);
  }
}

async function isSame(a: Buffer, aStats: Stats, b: Buffer, bStats: Stats): Promise<boolean> {
  if (aStats.isSymbolicLink() && bStats.isSymbolicLink()) {
    return (await readlink(a)) === (await readlink(b));
  }
  if (!aStats.isFile() || !bStats.isFile() || aStats.size !== bStats.size) return false;
  return (aStats.mode & 0o100) === (bStats.mode & 0o100) && (await hashOf(a)) === (await hashOf(b));
}

async function hashOf(path: Buffer): Promise<string> {
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path)) hash.update(chunk as Uint8Array);
  return hash.digest("hex");
}

async function backUp(path: Buffer): Promise<string> {
  for (let number = 1; ; number += 1) {
    const backup = Buffer.concat([path, Buffer.from(`.~${number}~`)]);
    if ((await lstat(backup).catch(undefinedIf("ENOENT"))) !== undefined) continue;
    await rename(path, backup);
    return backup.toString();
  }
}
