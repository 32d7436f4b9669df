/**
 * Goal: wherever files are kept, they can be packed, kept, counted and shortened as ports/files.ts
 * promises.
 * Method: one suite, run beside that of files.ts.
 */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";

import { describe, expect, it } from "vitest";

import { unpackArchive } from "../../src/archive/unpack.ts";
import type { TaskId } from "../../src/core/ids.ts";
import type { ExportedTask } from "../../src/core/task/exported-task.ts";
import type { DirectoryPlan } from "../../src/ports/directory-plan.ts";
import type { Files } from "../../src/ports/files.ts";
import { needs } from "../support/needs.ts";
import { shownTask } from "../support/shown.ts";
import { endedTask } from "../support/stored.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import type { FilesHarness } from "./files.ts";

const id = "00000000-0000-8000-8000-0000000000a1" as TaskId;
const other = "00000000-0000-8000-8000-0000000000b2" as TaskId;
const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);

function plan(fields: Partial<DirectoryPlan> = {}): DirectoryPlan {
  return { id, attempt: 1, files: [], include: [], includeFrom: "/", ...fields };
}

async function packedBytes(archive: AsyncIterable<Uint8Array> | undefined): Promise<Buffer> {
  if (archive === undefined) throw new Error("there is nothing to pack");
  const parts: Uint8Array[] = [];
  for await (const part of archive) parts.push(part);
  return Buffer.concat(parts);
}

async function keptIn(files: Files): Promise<readonly ExportedTask[]> {
  const found: ExportedTask[] = [];
  for await (const list of files.kept()) for await (const task of list) found.push(task);
  return found;
}

async function* chunksOf(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

export function describePacking(name: string, open: () => Promise<FilesHarness>): void {
  describe(`files ${name}: copies from another node`, () => {
    const logOf = async (files: Files, attempt: number) =>
      text(await files.readLog(id, "stdout", 0, 100, attempt));

    async function archiveOf(log: string): Promise<Buffer> {
      const { files, write } = await open();
      await files.prepare(plan());
      await write(id, "blanket.stdout.log", log);
      return packedBytes(await files.pack(id));
    }

    it("are invisible until placed, in any order, beside this node's own attempts", async () => {
      const { files, write } = await open();
      for (const attempt of [2, 1, 4, 1]) {
        const staged = await files.stageCopy(chunksOf(await archiveOf(`copy ${attempt}`)));
        if (attempt === 2) expect(await files.ids()).toEqual([]);
        await staged.place(id, attempt);
        await staged.discard();
      }
      await files.prepare(plan({ attempt: 5 }));
      await write(id, "blanket.stdout.log", "own");
      const logs = await Promise.all([1, 2, 3, 4, 5].map((attempt) => logOf(files, attempt)));
      expect(logs).toEqual(["copy 1", "copy 2", "", "copy 4", "own"]);
      expect([await files.hasAttempt(id, 3), await files.hasAttempt(id, 4)]).toEqual([false, true]);
      await files.remove(id);
      expect(await files.ids()).toEqual([]);
    });

    it("leave nothing if the transfer breaks off", async () => {
      const { files } = await open();
      const half = (await archiveOf("copy")).subarray(0, 60);
      await expect(files.stageCopy(chunksOf(half))).rejects.toBeInstanceOf(Error);
      expect([await files.ids(), await files.hasAttempt(id, 1)]).toEqual([[], false]);
    });

    it("can be a log tail, which is deleted with the task's files", async () => {
      const { files } = await open();
      const stdout = { sizeBytes: 9_000, bytes: new Uint8Array([0, 255, 10]) };
      const stderr = { sizeBytes: 0, bytes: new Uint8Array() };
      const tail = { attempt: 2, stdout, stderr, order: [{ stdout: 1, stderr: 0 }] };
      await files.storeTail(id, tail);
      expect([await files.readTail(id), await files.ids()]).toEqual([tail, [id]]);
      expect(await files.hasAttempt(id, 2)).toBe(false);
      await files.remove(id);
      expect([await files.readTail(id), await files.ids()]).toEqual([undefined, []]);
    });
  });

  describe(`files ${name}: what a task has left`, () => {
    it("is counted with all attempts, and by whose it is", async () => {
      const { files, write } = await open();
      expect([await files.ids(), await files.usedBytes(id)]).toStrictEqual([[], 0]);
      for (const attempt of [1, 2]) {
        await files.prepare(plan({ attempt }));
        await write(id, "a/out", "x".repeat(10_000));
      }
      expect(await files.ids()).toStrictEqual([id]);
      expect(await files.usedBytes(id)).toBeGreaterThanOrEqual(20_000);
      await files.remove(id);
      expect([await files.ids(), await files.usedBytes(id)]).toStrictEqual([[], 0]);
    });

    it("is kept with what is known of the task, after its directory has gone", async () => {
      const { files, write } = await open();
      const tasks = [id, other].map((each) => {
        return { ...shownTask({ id: each }), record: endedTask(each), nodes: {} };
      });
      expect(await keptIn(files)).toStrictEqual([]);
      for (const task of tasks) {
        await files.prepare(plan({ id: task.record.id }));
        await write(task.record.id, "note", "x");
        await files.keep(task);
        await files.remove(task.record.id);
      }
      expect(await keptIn(files)).toStrictEqual(tasks);
    });

    it("is packed whole and sorted, and always into the same bytes", async () => {
      const { files, write } = await open();
      await files.prepare(plan());
      for (const path of ["b.txt", "a/deep/x"]) await write(id, path, `in ${path}`);
      const packed = await packedBytes(await files.pack(id));
      expect(await packedBytes(await files.pack(id))).toEqual(packed);
      expect(gunzipSync(packed).toString()).toMatch(/in a\/deep\/x.*in b\.txt/s);
      const directory = await tempDirectory();
      const unpacked = await unpackArchive(chunksOf(packed), directory);
      expect(unpacked).toEqual({ files: 2, bytes: 19, leftOut: 0 });
      expect(readFileSync(`${directory}/a/deep/x`, "utf8")).toBe("in a/deep/x");
    });

    it("says about how many bytes are to be packed", async () => {
      const { files, write } = await open();
      expect(await files.tarBytes(id)).toBeUndefined();
      await files.prepare(plan());
      await write(id, "a/deep/x", "x".repeat(100_000));
      await write(id, "b.txt", "b");
      const packed = await packedBytes(await files.pack(id));
      expect(await files.tarBytes(id)).toBe(gunzipSync(packed).length);
      await files.prepare(plan({ attempt: 2 }));
      expect(await files.tarBytes(id, 1)).toBeGreaterThan((await files.tarBytes(id)) ?? Infinity);
    });

    it("is packed by attempt, and not at all where it never was", async () => {
      const { files, write } = await open();
      expect(await files.pack(id)).toBeUndefined();
      await files.prepare(plan());
      await write(id, "note", "first");
      await files.prepare(plan({ attempt: 2 }));
      const [first, second] = [await files.pack(id, 1), await files.pack(id)];
      expect(await packedBytes(first)).not.toEqual(await packedBytes(second));
      expect(await files.pack(id, 3)).toBeUndefined();
    });

    it("is a log whose middle can be freed, while offsets stay", async () => {
      needs("fallocate");
      const { files, write } = await open();
      await files.prepare(plan());
      const log = Array.from({ length: 100_000 }, (_, line) => `line ${line}\n`).join("");
      await write(id, "blanket.stdout.log", log);
      await files.trimLogs(id, 4_000_000);
      expect(await files.logHole(id, "stdout")).toBeUndefined();
      await files.trimLogs(id, 600_000);
      const hole = await files.logHole(id, "stdout");
      const { from = 0, to = 0 } = hole ?? {};
      expect(to - from).toBeGreaterThan(log.length - 600_000);
      expect(await files.logSize(id, "stdout")).toBe(log.length);
      expect(text(await files.readLog(id, "stdout", from - 10, 99))).toBe(
        log.slice(from - 10, from),
      );
      expect(await files.readLog(id, "stdout", from, 99)).toHaveLength(0);
      expect(await files.readLog(id, "stdout", to - 1, 99)).toHaveLength(0);
      expect(text(await files.readLog(id, "stdout", to, 99))).toBe(log.slice(to, to + 99));
      await files.trimLogs(id, 600_000);
      expect(await files.logHole(id, "stdout")).toStrictEqual(hole);
      expect(await files.logHole(id, "stderr")).toBeUndefined();
    });

    it("is a log without a hole once its task has emptied it", async () => {
      needs("fallocate");
      const { files, write } = await open();
      await files.prepare(plan());
      const log = "line\n".repeat(200_000);
      await write(id, "blanket.stdout.log", log);
      await files.trimLogs(id, 600_000);
      const { from } = (await files.logHole(id, "stdout")) ?? { from: 0 };
      expect(from).toBeGreaterThan(0);
      await write(id, "blanket.stdout.log", log.slice(0, from + 10));
      expect(await files.logHole(id, "stdout")).toBeUndefined();
      expect(text(await files.readLog(id, "stdout", from, 99))).toBe(log.slice(from, from + 10));
      await files.trimLogs(id, 600_000);
      await write(id, "blanket.stdout.log", log);
      expect(await files.logHole(id, "stdout")).toBeUndefined();
    });
  });
}
