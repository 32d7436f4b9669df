/**
 * Goal: every Files adapter packs the same outputs, and keeps no old tries of a sensor.
 * Method: part of the suite in files.ts. Outputs are unpacked as another task's upload.
 */
import { text } from "node:stream/consumers";

import { describe, expect, it } from "vitest";

import type { Files } from "../../src/ports/files.ts";
import { taskIdAt } from "../support/stored.ts";
import type { FilesHarness } from "./files.ts";

const [id, dependent] = [taskIdAt(1), taskIdAt(2)];
const plan = { id, attempt: 1, files: [], include: [], includeFrom: "/" };
const written = [
  "a.csv",
  "b.json",
  ".hidden",
  "out/c.csv",
  "out/.keep",
  "out/deep/d.csv",
  "inputs/x/e.csv",
  "blanket.output",
  "blanket.progress",
  "blanket.stdout.log",
];

async function pathsIn(files: Files, path: string): Promise<readonly string[]> {
  const node = await files.open(dependent, path);
  if (node?.kind !== "directory") return [path];
  const below = await Promise.all(
    node.entries.map(({ name }) => pathsIn(files, `${path}/${name}`)),
  );
  return below.flat();
}

export function describeOutputs(name: string, open: () => Promise<FilesHarness>): void {
  async function openWritten(): Promise<Files> {
    const { files, write } = await open();
    await files.prepare(plan);
    for (const path of written) await write(id, path, path);
    return files;
  }

  describe(`files ${name}: outputs`, () => {
    it.each([
      ["a.csv", "a.csv"],
      ["*.{csv,json}", "a.csv b.json"],
      ["./out/", "out/.keep out/c.csv out/deep/d.csv"],
      ["**/*.csv", "a.csv out/c.csv out/deep/d.csv"],
      ["*/d?ep/[a-d].csv", "out/deep/d.csv"],
      ["out/deep/**", "out/deep/d.csv"],
      ["inputs/*/e.csv", "inputs/x/e.csv"],
      ["*", "a.csv b.json out/.keep out/c.csv out/deep/d.csv"],
      [".", ".hidden a.csv b.json out/.keep out/c.csv out/deep/d.csv"],
    ])("%s gives a dependent %s", async (pattern, expected) => {
      const files = await openWritten();
      const packed = await files.packOutputs(id, 1, [pattern], 100_000);
      if (packed.kind !== "packed") throw new Error(`${pattern} has no match`);
      expect(await files.packOutputs(id, 1, [pattern], 100_000)).toStrictEqual(packed);
      const upload = { path: "in", ...packed.blob, unpack: true } as const;
      await files.prepare({ ...plan, id: dependent, files: [upload] });
      expect(await pathsIn(files, "in")).toStrictEqual(expected.split(" ").map((p) => `in/${p}`));
    });

    it("name the patterns without a match, and have a size limit", async () => {
      const files = await openWritten();
      const patterns = ["*.png", "blanket.*", "a.csv/**"];
      const packed = await files.packOutputs(id, 1, ["out", "out/c.csv", ...patterns], 100_000);
      expect(packed).toStrictEqual({ kind: "unmatched", patterns });
      await expect(files.packOutputs(id, 1, ["out"], 100)).rejects.toMatchObject({
        code: "UPLOAD_TOO_LARGE",
      });
    });

    it("have a result that can be replaced by a shorter one", async () => {
      const files = await openWritten();
      await files.rewriteResult(id, 1, "A=1");
      expect(await text((await files.open(id, "blanket.output")).read())).toBe("A=1");
    });

    it("tell a task that wrote no files from one that did", async () => {
      const files = await openWritten();
      expect(files.wroteNoFiles(id, 1)).toBe(false);
      const blob = await files.storeBlob(ReadableStream.from([Buffer.from("input")]), 100);
      await files.prepare({ ...plan, attempt: 2, files: [{ path: "in/a", ...blob }] });
      expect([1, 2, 9].map((attempt) => files.wroteNoFiles(id, attempt))).toEqual([
        false,
        true,
        false,
      ]);
      expect(files.hasOnlyLogs(id)).toBe(false);
      await files.prepare({ ...plan, attempt: 3 });
      await files.appendLog(id, "stdout", Buffer.from("text"), 3);
      expect(files.hasOnlyLogs(id)).toBe(true);
    });

    it("belong to one attempt, whose directory the next one can drop", async () => {
      const files = await openWritten();
      expect(files.hasFile(id, "blanket.output")).toBe(true);
      await files.prepare({ ...plan, attempt: 2 });
      expect([
        files.hasFile(id, "blanket.output"),
        files.hasFile(id, "blanket.output", 1),
      ]).toStrictEqual([false, true]);
      await files.prepare({ ...plan, attempt: 50_000, dropsPrevious: true });
      expect(await files.hasAttempt(id, 2)).toBe(false);
      expect(await files.usedBytes(id)).toBeGreaterThan(0);
      await files.remove(id);
      expect(await files.ids()).toStrictEqual([]);
    });

    it("are a checkpoint once the attempt has written one of them", async () => {
      const { files, write } = await open();
      const wanted = { patterns: ["out", "not-yet"], bytesMax: 1e6 };
      const start = (task, attempt, blob) =>
        files.prepare({
          ...plan,
          id: task,
          attempt,
          files: [{ ...blob, path: ".", unpack: true }],
        });
      await files.prepare(plan);
      expect((await files.packCheckpoint(id, 1, wanted)).blob).toBeUndefined();
      await write(id, "out/old/a", "1");
      await start(id, 2, (await files.packCheckpoint(id, 1, wanted)).blob);
      expect((await files.packCheckpoint(id, 2, wanted)).blob).toBeUndefined();

      await write(id, "out/b", "2");
      await start(dependent, 1, (await files.packCheckpoint(id, 2, wanted)).blob);
      expect(await pathsIn(files, "out")).toEqual(["out/b", "out/old/a"]);
      await start(dependent, 2, (await files.packCheckpoint(id, 2, { ...wanted, only: [] })).blob);
      expect(await pathsIn(files, "out")).toEqual(["out/b"]);
      expect(await files.open(dependent, "out/old")).toBeUndefined();
    });

    it("may exist elsewhere on the node", async () => {
      const { files, source } = await open();
      const directory = await source("made", "x");
      expect(await files.pathExists(`${directory}/made`)).toBe(true);
      expect(await files.pathExists(`${directory}/made/below`)).toBe(false);
    });
  });
}
