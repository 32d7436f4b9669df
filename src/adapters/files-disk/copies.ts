import { randomUUID } from "node:crypto";
import { mkdir, readdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { syncPath } from "../../archive/sync-path.ts";
import type { TaskId } from "../../core/ids.ts";
import type { LogTail, StreamTail } from "../../core/log/tail.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { historyName } from "../../core/resources/history.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import type { Files, StagedCopy } from "../../ports/files.ts";
import type { Blobs } from "./blobs/blobs.ts";
import { diskFault } from "./fault.ts";
import { saveInputs } from "./inputs/input-list.ts";
import { exists, hasLiveLog, historyPath, omissionsPath } from "./live-files.ts";
import { restoreHoles } from "./log-reading.ts";
import { fileAt } from "./logs.ts";
import { removeTree } from "./remove-tree.ts";
import type { TaskDirectories } from "./task-directories.ts";

/** Directories and log tails that other nodes have copied here. */
export interface DiskCopies extends Pick<
  Files,
  "hasAttempt" | "stageCopy" | "storeTail" | "readTail"
> {
  /** Deletes the partial copies that an earlier process left. Later calls do nothing. */
  clearStaging(): Promise<void>;
}

/** Leaves half of libuv's four threads to the store and to logs. */
const syncsMax = 2;

/** A copy is assembled in `results/.incoming`, because a rename cannot cross file systems. */
export function createDiskCopies(
  results: string,
  directories: TaskDirectories,
  blobs: Blobs,
): DiskCopies {
  const staging = join(results, ".incoming");
  let cleared: Promise<void> | undefined;
  const clearStaging = () => (cleared ??= removeTree(staging).catch(() => undefined));

  /** Runs `write` with a new staging path, and deletes what it wrote if it fails. */
  async function staged<T>(write: (path: string) => Promise<T>): Promise<T> {
    await clearStaging();
    const path = join(staging, randomUUID());
    try {
      // Separately, so that `results` gets the usual mode.
      await mkdir(results, { recursive: true });
      await mkdir(staging, { recursive: true, mode: 0o700 });
      return await write(path);
    } catch (error) {
      await removeTree(path);
      throw diskFault(error, staging);
    }
  }

  return {
    clearStaging,
    async hasAttempt(id, attempt) {
      const path = directories.pathOf(id, attempt);
      return exists(path) || hasLiveLog(path);
    },
    stageCopy: (archive, uploads = []) =>
      staged((path) => stage({ results, directories, blobs }, archive, path, uploads)),
    storeTail: (id, tail) =>
      staged(async (path) => {
        await writeFile(path, encodeTail(tail), { mode: 0o600, flush: true });
        await rename(path, directories.tailPathOf(id));
        await syncPath(results);
      }),
    async readTail(id) {
      const path = directories.tailPathOf(id);
      if (!exists(path)) return undefined;
      const text = await readFile(path, "utf8").catch((error: unknown) => {
        if (exists(path)) throw diskFault(error, path);
        return "";
      });
      return decodeTail(text);
    },
  };
}

interface CopyPlaces {
  readonly results: string;
  readonly directories: TaskDirectories;
  readonly blobs: Blobs;
}

async function stage(
  { results, directories, blobs }: CopyPlaces,
  archive: AsyncIterable<Uint8Array>,
  path: string,
  uploads: readonly FileReference[],
): Promise<StagedCopy> {
  const { unpackWithInputs } = await import("./inputs/refill.ts");
  const { inputs, unfilled, ...unpacked } = await unpackWithInputs(archive, path, uploads, blobs);
  const omissions = await restoreHoles(path, unpacked.omissions);
  await syncTree(Buffer.from(path));
  async function place(id: TaskId, attempt: number): Promise<void> {
    const target = await directories.makeRoomForCopy(id, attempt);
    // A tarball of the copy must name the same missing files as one of the original.
    if (omissions !== undefined) {
      await writeFile(omissionsPath(target), JSON.stringify(omissions), { flush: true });
    }
    if (inputs.size > 0) await saveInputs(target, inputs);
    const history = join(path, historyName);
    if (fileAt(history) !== undefined) await rename(history, historyPath(target));
    directories.moveIn(path, id, attempt);
    await Promise.all(directories.parents().filter(exists).map(syncPath));
  }
  return {
    place: (id, attempt) =>
      place(id, attempt).catch((error: unknown) => Promise.reject(diskFault(error, results))),
    discard: () => removeTree(path),
    unfilled,
  };
}

function encodeTail({ stdout, stderr, ...rest }: LogTail): string {
  return JSON.stringify({ ...rest, stdout: inBase64(stdout), stderr: inBase64(stderr) });
}

function inBase64({ sizeBytes, bytes }: StreamTail) {
  return { sizeBytes, bytes: Buffer.from(bytes).toString("base64") };
}

/** A damaged tail counts as missing, so that it is copied again. */
function decodeTail(text: string): LogTail | undefined {
  try {
    const tail = JSON.parse(text, (key, value: unknown) =>
      key === "bytes" ? new Uint8Array(Buffer.from(String(value), "base64")) : value,
    ) as LogTail;
    const isWhole = [tail.stdout, tail.stderr].every((each) => each.bytes.length <= each.sizeBytes);
    return isWhole && Number.isInteger(tail.attempt) && Array.isArray(tail.order)
      ? tail
      : undefined;
  } catch {
    return undefined;
  }
}

/** The original may be deleted as soon as the copy is reported, so all of it must be on disk. */
async function syncTree(directory: Buffer): Promise<void> {
  const entries = await readdir(directory, { encoding: "buffer", withFileTypes: true });
  const pathOf = (name: Buffer) => Buffer.concat([directory, Buffer.from("/"), name]);
  const files = entries.filter((entry) => entry.isFile());
  await mapConcurrent(files, syncsMax, ({ name }) => syncPath(pathOf(name)));
  for (const entry of entries) if (entry.isDirectory()) await syncTree(pathOf(entry.name));
  await syncPath(directory);
}
