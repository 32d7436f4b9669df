/** A real disk: unchanged inputs are shared between ended attempts, and left out of archives. */
import { execFileSync } from "node:child_process";
import { appendFileSync, chmodSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";

import { describe, expect, it } from "vitest";

import { createDiskFiles } from "../../../../src/adapters/files-disk/files-disk.ts";
import { tarOf } from "../../../../src/archive/pack.ts";
import { readTarball } from "../../../../src/archive/read-tar.ts";
import { setModifiedAt } from "../../../../src/archive/write-file.ts";
import { modifiedAtOf } from "../../../../src/core/output/file-times.ts";
import { type ArchivePart, uploadPrefixChars } from "../../../../src/core/task/results.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";
import { eventually } from "../../../support/eventually.ts";
import { blobPath, changeInPlace } from "../../../support/large-files.ts";
import { taskIdAt } from "../../../support/stored.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

const frogs = () => Readable.from([Buffer.from("frogs")]);

/** Each task gets `single`, and `tree/a` and `tree/b` from a second upload, all with one text. */
async function open() {
  const dataDirectory = await tempDirectory();
  const ports = { log: createSilentLog(), clock: createManualClock(Date.now()) };
  const files = createDiskFiles(ports, { dataDirectory });
  const file = { kind: "file", isExecutable: false, sizeBytes: 5, read: frogs } as const;
  const single = { path: "single", ...(await files.storeBlob(frogs(), Infinity)) };
  const tar = tarOf(["a", "b"].map((path) => ({ ...file, path })));
  const tree = { path: "tree", unpack: true as const, ...(await files.storeBlob(tar, Infinity)) };
  let count = 0;

  async function start(isResumed = false) {
    const id = taskIdAt((count += 1));
    const plan = { id, attempt: 1, files: [tree, single], include: [], includeFrom: "/" };
    await files.prepare({ ...plan, restored: isResumed ? [tree.sha256] : [] });
    const at = (path: string) => join(files.directoryOf(id), path);
    const pack = async (part: ArchivePart) => (await files.pack(id, 1, part)) ?? Readable.from([]);
    return {
      id,
      at,
      pack,
      inode: (path: string) => statSync(at(path)).ino,
      read: (path: string) => readFileSync(at(path), "utf8"),
      times: () => ["single", "tree", "tree/a"].map((path) => modifiedAtOf(statSync(at(path)))),
      share: () => files.shareInputs(id, 1),
      async packed(part: ArchivePart) {
        const kinds: Record<string, string> = {};
        for await (const entry of readTarball(await pack(part))) {
          if ("name" in entry) kinds[entry.name] = "upload" in entry ? "named" : entry.kind;
        }
        return kinds;
      },
    };
  }
  const have = [tree.sha256.slice(0, uploadPrefixChars)];
  return { files, start, have, blob: blobPath({ dataDirectory }, single.sha256) };
}

const changes: Record<string, (path: string) => unknown> = {
  "appended to": (path) => appendFileSync(path, "!"),
  "changed with the same size and time": changeInPlace,
  "overwritten by cp -p": (path) =>
    execFileSync("sh", ["-c", "printf toads > ../t; touch -r a ../t; cp -p ../t a; rm ../t"], {
      cwd: dirname(path),
    }),
  "made private": (path) => chmodSync(path, 0o400),
  replaced(path) {
    rmSync(path);
    writeFileSync(path, "toads");
  },
};

describe("sharing", () => {
  it("links the inputs of ended attempts, but no blob and no running attempt", async () => {
    const { files, start, blob } = await open();
    const ended = [await start(), await start(), await start()] as const;
    for (const task of ended) expect(await task.share()).toBe(true);
    const running = await start();
    for (const path of ["single", "tree/a", "tree/b"]) {
      expect(new Set(ended.map((task) => task.inode(path))).size).toBe(1);
      expect(statSync(running.at(path)).nlink).toBe(1);
    }
    expect(statSync(blob).nlink).toBe(1);
    await files.remove(ended[0].id);
    expect(ended[1].read("single")).toBe("frogs");
    expect(await ended[1].packed({ changed: true })).toEqual({});
  });

  it.each(Object.entries(changes))("neither takes nor gives a file that was %s", async (_, act) => {
    const { start } = await open();
    const [before, changer, after] = [await start(), await start(), await start()];
    await act(changer.at("tree/a"));
    const content = changer.read("tree/a");
    for (const task of [before, changer, after]) await task.share();
    expect(statSync(changer.at("tree/a")).nlink).toBe(1);
    const contents = [before, changer, after].map((task) => task.read("tree/a"));
    expect(contents).toEqual(["frogs", content, "frogs"]);
    expect(changer.inode("tree/b")).toBe(before.inode("tree/b"));
  });

  it("keeps each task's own times in its tarball, and restores them for a shell", async () => {
    const { files, start } = await open();
    const first = await start();
    await first.share();
    // File times are coarse.
    await eventually("the clock moves", () => Date.now() > Math.max(...first.times()) + 20);
    const second = await start();
    const times = second.times();
    const tarball = await buffer(await second.pack({}));
    await second.share();
    expect(second.inode("tree/a")).toBe(first.inode("tree/a"));
    expect(await buffer(await second.pack({}))).toEqual(tarball);
    await files.remove(first.id);
    await files.unshareInputs(second.id, 1);
    expect(second.times()).toEqual(times);
    expect(await buffer(await second.pack({}))).toEqual(tarball);
    expect(await second.packed({ changed: true })).toEqual({});
  });

  it("waits until a download of the directory has ended", async () => {
    const task = await (await open()).start();
    const download = (await task.pack({}))[Symbol.asyncIterator]();
    await download.next();
    expect(await task.share()).toBe(false);
    await download.return?.();
    expect(await task.share()).toBe(true);
  });
});

describe("a part of an archive", () => {
  it.each(Object.entries(changes))("has the content of an input that was %s", async (_, act) => {
    const { start, have } = await open();
    await (await start()).share();
    const task = await start();
    await act(task.at("tree/a"));
    writeFileSync(task.at("result"), "42");
    const changed = { result: "file", "tree/": "directory", "tree/a": "file" };
    for (const when of ["before sharing", "after sharing"]) {
      expect(await task.packed({ changed: true }), when).toEqual(changed);
      const rest = { single: "file", "tree/b": "named" };
      expect(await task.packed({ have }), when).toEqual({ ...changed, ...rest });
      await task.share();
    }
  });

  it("has an input that got its old size and time back at once", async () => {
    const task = await (await open()).start();
    const [before] = task.times();
    writeFileSync(task.at("single"), "toads");
    setModifiedAt(task.at("single"), before ?? 0);
    expect(await task.packed({ changed: true })).toEqual({ single: "file" });
  });

  it("continues from an offset, although the inputs were shared in between", async () => {
    const { start, have } = await open();
    await (await start()).share();
    const task = await start();
    const whole = await buffer(await task.pack({ have }));
    await task.share();
    expect(await buffer(await task.pack({ have, offset: 50 }))).toEqual(whole.subarray(50));
  });
});

it("counts a checkpoint's files as changes, also after they were shared", async () => {
  const { files, start } = await open();
  const results = { "tree/": "directory", "tree/a": "file", "tree/b": "file" };
  const first = await start(true);
  const second = await start(true);
  expect(await second.packed({ changed: true })).toEqual(results);
  await first.share();
  await second.share();
  expect(second.inode("tree/a")).toBe(first.inode("tree/a"));
  expect(await second.packed({ changed: true })).toEqual(results);
  await files.unshareInputs(second.id, 1);
  expect(await second.packed({ changed: true })).toEqual(results);
});
