import { randomUUID } from "node:crypto";
import { lstat, mkdir, open, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { gzip } from "node:zlib";

import { readLinesOf } from "../../archive/read-lines.ts";
import { keptArchiveOf } from "../../contract/rest/exported-task.ts";
import { errnoOf } from "../../core/errors.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { ExportedTask } from "../../core/task/exported-task.ts";
import { finishedAt } from "../../core/task/leaves-at.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Files } from "../../ports/files.ts";
import { boundBytes } from "./bound-bytes.ts";
import { diskFault, ifAccessible } from "./fault.ts";

/** Tasks that have left the cluster and are kept on this node. */
export type KeptTasks = Pick<Files, "keep" | "kept" | "boundKept">;

const zip = promisify(gzip);

/**
 * Stores tasks in `directory` like an export: tarballs of their files, and one line each in
 * `<month>-<token>.jsonl.gz`. Each process has its own token and takes a new one after a failure,
 * so that no line ever follows a torn write.
 */
export function createKeptTasks(clock: Clock, directory: string, pack: Files["pack"]): KeptTasks {
  let token = newToken();
  let lastListed: Promise<void> = Promise.resolve();

  async function keepFiles(task: ExportedTask): Promise<void> {
    const { record, attempts } = task;
    for (const { attempt } of attempts) {
      const path = join(directory, keptArchiveOf(task, attempt));
      // Keep the tarball of an earlier try, because some files may have been deleted since.
      if ((await changedMs(path)) > finishedAt(record)) continue;
      const packed = await pack(record.id, attempt);
      if (packed === undefined) continue;
      await writeWhole(path, packed);
    }
  }

  async function list(line: Uint8Array): Promise<void> {
    const month = rfc3339(clock.now()).slice(0, 7);
    try {
      await append(join(directory, `${month}-${token}.jsonl.gz`), "a", [line]);
    } catch (error) {
      token = newToken();
      throw error;
    }
  }

  return {
    async keep(task) {
      try {
        await mkdir(directory, { recursive: true, mode: 0o700 });
        await keepFiles(task);
        const line = await zip(`${JSON.stringify(task)}\n`);
        // One at a time, so that no line follows a torn write.
        const listed = lastListed.then(() => list(line));
        lastListed = listed.catch(() => undefined);
        await listed;
      } catch (error) {
        throw diskFault(error, directory);
      }
    },
    boundKept: boundBytes(directory),
    async *kept() {
      for (const path of await listsIn(directory)) yield tasksIn(path);
    },
  };
}

/** Most recently modified first. */
async function listsIn(directory: string): Promise<readonly string[]> {
  try {
    const names = (await readdir(directory)).filter((name) => name.endsWith(".jsonl.gz"));
    const paths = names.map((name) => join(directory, name));
    const changed = new Map<string, number>();
    for (const path of paths) changed.set(path, await changedMs(path));
    return paths.toSorted((a, b) => (changed.get(b) ?? 0) - (changed.get(a) ?? 0));
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return [];
    throw diskFault(error, directory);
  }
}

/** Yields nothing if the list has been deleted to free space. */
async function* tasksIn(list: string): AsyncGenerator<ExportedTask> {
  try {
    for await (const line of readLinesOf(list)) yield JSON.parse(line) as ExportedTask;
  } catch (error) {
    if (errnoOf(error) !== "ENOENT") throw error;
  }
}

/** 0 if the file does not exist. */
async function changedMs(path: string): Promise<number> {
  return (await ifAccessible(path, lstat(path)))?.mtimeMs ?? 0;
}

function newToken(): string {
  return randomUUID().slice(0, 8);
}

/** Writes atomically. Removes the partial file on failure, because the disk may be full. */
async function writeWhole(path: string, packed: AsyncIterable<Uint8Array>): Promise<void> {
  const part = `${path}.part`;
  try {
    await append(part, "w", packed);
    await rename(part, path);
  } catch (error) {
    await rm(part, { force: true });
    throw error;
  }
}

/** Resolves once it is on disk. */
async function append(
  path: string,
  flags: "a" | "w",
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<void> {
  const handle = await open(path, flags, 0o600);
  try {
    for await (const chunk of chunks) await handle.appendFile(chunk);
    await handle.datasync();
  } finally {
    await handle.close();
  }
}
