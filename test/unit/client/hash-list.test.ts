/**
 * Goal: the cache of `data put` knows a file only by the same path, size, times and inode.
 * Method: lists in a temporary cache directory.
 */
import { expect, onTestFinished, test, vi } from "vitest";

import { openHashList } from "../../../src/client/data/hash-list.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const seen = { size: 1, mtimeMs: 2.5, ctimeMs: 3.5, ino: 4, dev: 5 };
const paths = ["a", "b\n\u2028", "c", "d"];
const hashOf = (index: number) => String(index).repeat(64);

async function saveList(): Promise<void> {
  vi.stubEnv("XDG_CACHE_HOME", await tempDirectory());
  onTestFinished(() => void vi.unstubAllEnvs());
  const list = openHashList("/images");
  for (const [index, path] of paths.entries()) list.keep(path, seen, hashOf(index));
  list.save();
}

test.each(["size", "mtimeMs", "ctimeMs", "ino"])("another %s is another file", async (field) => {
  await saveList();
  const list = openHashList("/images");
  expect(list.find("a", { ...seen, [field]: 9 })).toBeUndefined();
  expect(list.find("aa", seen)).toBeUndefined();
  expect(list.find("c", seen)).toBe(hashOf(2));
  expect(openHashList("/other").find("c", seen)).toBeUndefined();
});

test("an interrupted put keeps what it has learned, and the rest of the old list", async () => {
  await saveList();
  const interrupted = openHashList("/images");
  interrupted.find("a", seen);
  interrupted.keep("a", seen, hashOf(9));
  interrupted.save();
  const list = openHashList("/images");
  expect(paths.map((path) => list.find(path, seen))).toEqual([9, 1, 2, 3].map(hashOf));
});
