/** Goal: trees on a real disk are read-only, share their files, and show every change. */
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";

import { beforeEach, describe, expect, it } from "vitest";

import { createDiskDataStore } from "../../../../src/adapters/files-disk/data/data-store.ts";
import { bytesOf } from "../../../../src/archive/name-bytes.ts";
import { parseManifest } from "../../../../src/core/data/manifest.ts";
import { openIntake } from "../../../../src/engine/data-trees/intake.ts";
import { type Contents, versionOf } from "../../../support/data-sets.ts";
import { tempDirectory } from "../../../support/temp-directory.ts";

let dataDirectory: string;
beforeEach(async () => {
  dataDirectory = await tempDirectory();
});

const big = randomBytes(3 * 2 ** 20);
const cats = {
  "a.jpg": "aaaa",
  "b/caf\0e9": "cc",
  "b/twin.jpg": "aaaa",
  "run.sh": "aaaa",
  "e/": "",
  big,
};

async function begin(contents: Contents) {
  const store = createDiskDataStore({ dataDirectory });
  const version = versionOf(contents);
  const tree = `cats/${version.digest}` as const;
  const manifest = await parseManifest(version.text, async () => {});
  const writer = await store.begin(tree, version.packed);
  const intake = await openIntake(tree, manifest, writer);
  return {
    store,
    tree,
    manifest,
    intake,
    files: version.files,
    path: (path: string) => bytesOf(join(store.pathOf(tree), path)),
    check: () => store.check(tree, manifest),
    async complete() {
      const wanted = intake.wanted();
      if (wanted) await intake.receive(version.frames(wanted));
      expect(intake.wanted()).toBeUndefined();
      await writer.finish(manifest);
    },
  };
}

async function whole(contents: Contents) {
  const copy = await begin(contents);
  await copy.complete();
  return copy;
}

/** As a task would that has made the path writable. Its clock is ahead, so that no test waits. */
function change(path: Buffer, act: () => void): void {
  fs.chmodSync(path, 0o755);
  act();
  const later = Date.now() / 1_000 + 5;
  fs.utimesSync(path, later, later);
}

async function* frame(sha256: string, offset: number, length: number, bytes: Uint8Array) {
  yield Buffer.concat([Buffer.from(`${sha256} ${offset} ${length}\n`), bytes]);
}

describe("a tree", () => {
  it("is read-only, and links equal files of equal modes, also between versions", async () => {
    const first = await whole(cats);
    const stat = (path: string) => fs.statSync(first.path(path));
    expect(["", "b", "e", "a.jpg", "run.sh", "big"].map((path) => stat(path).mode & 0o777)).toEqual(
      [0o555, 0o555, 0o555, 0o444, 0o555, 0o444],
    );
    expect(fs.readFileSync(first.path("b/caf\0e9"), "utf8")).toBe("cc");

    const second = await begin({ "moved/big": big, "new.jpg": "new" });
    await second.intake.borrow(first.tree, first.manifest);
    expect(second.intake.missingBytes()).toBe(3);
    await second.complete();
    expect(fs.statSync(second.path("moved/big")).ino).toBe(stat("big").ino);

    await first.store.remove(first.tree);
    expect(await first.store.list()).toMatchObject([{ tree: second.tree, isWhole: true }]);
    expect(await second.check()).toBeUndefined();
  });

  it("continues inside a large file, in another version too, and trusts no unsynced file", async () => {
    const first = await begin(cats);
    const { sha256 } = first.files.find(({ path }) => path === "big");
    await first.intake.receive(frame(first.files[0].sha256, 0, 4, Buffer.from("aaaa")));
    await first.intake.receive(frame(sha256, 0, 1_000, big.subarray(0, 1_000)));
    // A power cut.
    change(first.path("a.jpg"), () => fs.writeFileSync(first.path("a.jpg"), "\0\0\0\0"));

    const again = await begin(cats);
    expect(await again.store.list()).toMatchObject([{ isWhole: false }]);
    expect(again.intake.missingBytes()).toBe(2 + big.length - 1_000);
    expect(fs.readFileSync(again.path("a.jpg"), "utf8")).toBe("aaaa");
    const other = await begin({ big });
    expect(other.intake.wanted()).toEqual({ ranges: [[0, 1]], offset: 1_000 });
    await other.complete();
    expect(fs.readFileSync(other.path("big")).equals(big)).toBe(true);
  });

  it("does not trust a shared file whose damage was found before it was finished", async () => {
    const first = await whole({ "a.jpg": "aaaa" });
    const second = await begin({ "a.jpg": "aaaa", "new.jpg": "new" });
    await second.intake.borrow(first.tree, first.manifest);
    change(first.path("a.jpg"), () => fs.writeFileSync(first.path("a.jpg"), "oops"));
    expect(await first.check()).toBe("a.jpg");
    await second.complete();
    // As after a transfer of an hour.
    const finishedAt = Date.now() / 1_000 + 3_600;
    fs.utimesSync(`${second.store.pathOf(second.tree)}.checked`, finishedAt, finishedAt);
    expect(await second.check()).toBe("a.jpg");
  });

  it("forgets a large file that has another hash", async () => {
    const copy = await begin({ big });
    const wrong = frame(copy.files[0].sha256, 0, big.length, randomBytes(big.length));
    await expect(copy.intake.receive(wrong)).rejects.toMatchObject({ details: { path: "big" } });
    expect(copy.intake.wanted().offset).toBe(0);
  });

  it.each([
    ["a.jpg", "a.jpg", (path) => fs.writeFileSync(path("a.jpg"), "oops")],
    ["b/index.db", "b", (path) => fs.writeFileSync(path("b/index.db"), "")],
    ["b/twin.jpg", "b", (path) => fs.rmSync(path("b/twin.jpg"))],
    ["e/", "", (path) => fs.rmdirSync(path("e"))],
  ])("shows a change of %s, and is repaired", async (changed, opened, act) => {
    const copy = await whole(cats);
    change(copy.path(opened), () => act(copy.path));
    expect(await copy.check()).toBe(changed);
    expect(await copy.store.list()).toMatchObject([{ isWhole: false }]);
    expect(await (await whole(cats)).check()).toBeUndefined();
    expect(fs.readdirSync(copy.path("b"))).toHaveLength(2);
  });

  it("takes a file that was only touched for intact, and restores its mode", async () => {
    const copy = await whole(cats);
    change(copy.path("big"), () => {});
    expect(await copy.check()).toBeUndefined();
    expect(fs.statSync(copy.path("big")).mode & 0o777).toBe(0o444);
  });

  it("neither sends nor lends a file whose bytes have changed without a trace", async () => {
    const copy = await whole({ big });
    change(copy.path("big"), () => fs.writeFileSync(copy.path("big"), randomBytes(big.length)));
    fs.utimesSync(copy.path("big"), 1, 1);
    fs.chmodSync(copy.path("big"), 0o444);
    await expect(
      Array.fromAsync(copy.store.read(copy.tree, copy.files[0], 0)),
    ).rejects.toMatchObject({
      code: "DATA_DAMAGED",
    });
    const next = await begin({ big, other: "file" });
    await next.intake.borrow(copy.tree, copy.manifest);
    expect(next.intake.missingBytes()).toBe(big.length + 4);
    expect(await copy.check()).toBe("big");
  });
});
