import { randomUUID } from "node:crypto";
import { lstat, mkdir, open, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { gzip } from "node:zlib";

import { readLinesOf } from "../../archive/read-lines.ts";
import { keptArchiveOf } from "../../contract/rest/exported-task.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { ExportedTask } from "../../core/task/exported-task.ts";
import { finishedAt } from "../../core/task/leaves-at.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Files } from "../../ports/files.ts";
import { boundBytes } from "./bound-bytes.ts";
import { diskFault, errnoOf, isAbsence } from "./fault.ts";

/** Tasks that have left the cluster and are kept on this node. */
export type KeptTasks = Pick<Files, "keep" | "kept" | "boundKept">;

const zip = promisify(gzip);

/**
 * Keeps tasks in `directory` much as an export has them: archives of their files, and one line each
 * in `<month>-<token>.jsonl.gz`. Whoever writes there has a token of its own, and takes a new one
 * after a failure, so that nothing ever stands behind a torn end.
 */
export function createKeptTasks(clock: Clock, directory: string, pack: Files["pack"]): KeptTasks {
  let token = newToken();
  let lastListed: Promise<void> = Promise.resolve();

  async function keepFiles(task: ExportedTask): Promise<void> {
    const { record, attempts } = task;
    for (const { attempt } of attempts) {
      const path = join(directory, keptArchiveOf(task, attempt));
      // Of an earlier try to keep it: a part of its files may be deleted since.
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
        await mkdir(directory, { recursive: true });
        await keepFiles(task);
        const line = await zip(`${JSON.stringify(task)}\n`);
        // One at a time: the next one must not stand behind the torn end of this one.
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

/** The one that was written to last comes first. */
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

/** None where the list had to make room meanwhile. */
async function* tasksIn(list: string): AsyncGenerator<ExportedTask> {
  try {
    for await (const line of readLinesOf(list)) yield JSON.parse(line) as ExportedTask;
  } catch (error) {
    if (errnoOf(error) !== "ENOENT") throw error;
  }
}

/** 0 where there is nothing, or nothing any more. */
async function changedMs(path: string): Promise<number> {
  try {
    return (await lstat(path)).mtimeMs;
  } catch (error) {
    if (isAbsence(error)) return 0;
    throw error;
  }
}

function newToken(): string {
  return randomUUID().slice(0, 8);
}

/** Of what fails no part stays: the disk may be full. One that a crash left is written over. */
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
