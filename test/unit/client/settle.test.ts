/** The hash cache trusts a file only if a write through a memory map would change its times. */
import { expect, test } from "vitest";

import { settle } from "../../../src/client/uploads/settle.ts";

const types = { ext4: 0xef53, tmpfs: 0x01021994, overlay: 0x794c7630, unreadable: undefined };
const now = 1_800_000_000_001;
const mib = 1024 * 1024;
const day = 86_400_000;

const file = (path: string, size: number, ageMs: number) => ({
  path,
  seen: { size, mtimeMs: 0, ctimeMs: now - ageMs, ino: 1, dev: 1 },
});
const old = file("old", 3 * mib, 61_000);
const edited = file("edited", 10, 500);

test.each([
  ["a file at rest", "ext4", 35_000, [old], []],
  ["a file at rest in a container", "overlay", 35_000, [old], []],
  ["a new file that is worth a sync", "ext4", 35_000, [file("new", 3 * mib, 500)], ["new"]],
  ["one edit among old files", "ext4", 35_000, [old, edited], ["edited"]],
  ["a large file, however old", "ext4", 35_000, [file("big", 8 * mib, day)], ["big"]],
  ["a file that a laptop may not have written yet", "ext4", 600_000, [old], ["old"]],
  ["more new files than are worth a sync", "ext4", 35_000, [old, edited, edited], false],
  ["a new file where a sync may do nothing", "overlay", 35_000, [old, edited], false],
  ["a small file without write-back", "ext4", Infinity, [file("a", mib, day)], ["all"]],
  ["the same in a container", "overlay", Infinity, [file("a", mib, day)], false],
  ["a file in memory", "tmpfs", 35_000, [file("a", mib, day)], false],
  ["a file on an unknown file system", "unreadable", 35_000, [old], false],
  ["a file of this clock tick", "ext4", 35_000, [file("a", 3 * mib, 5)], false],
  ["a file from the future", "ext4", 35_000, [file("a", 3 * mib, -day)], false],
] as const)("%s", async (_, type, writeBackMs, files, expected) => {
  const synced: string[] = [];
  const isSettled = await settle(files, {
    now: () => now,
    typeOf: () => types[type],
    writeBackMs: () => writeBackMs,
    syncAll: async () => synced.push("all") > 0,
    sync: async (path) => void synced.push(path),
  });
  expect(isSettled && synced).toEqual(expected);
});
