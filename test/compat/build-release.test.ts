import { mkdirSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { tempDirectory } from "../support/temp-directory.ts";
import { buildOnce, openCache } from "./support/build-cache.ts";
import { droppedPackages, requireCommit } from "./support/build-release.ts";
import { current, isAtLeast, releases } from "./support/builds.ts";
import { releaseCommits } from "./support/releases.ts";

test("each commit has its row's version, and this checkout is newer than all of them", () => {
  expect(releases).toMatchObject(releaseCommits.map(({ version }) => ({ version })));
  expect(releases.filter((release) => isAtLeast(release, current.version))).toEqual([]);
});

test("a missing commit is an error that names the fix", () => {
  expect(() => requireCommit(current.directory, "1".repeat(40))).toThrow("git fetch --unshallow");
});

async function build(directory: string): Promise<void> {
  mkdirSync(join(directory, "dist"), { recursive: true });
}

async function buildAndFail(directory: string): Promise<void> {
  await build(directory);
  throw new Error("interrupted");
}

test("the cache keeps only whole builds, until its key changes", async () => {
  const root = await tempDirectory();
  const target = () => join(openCache(root, "key"), "commit");
  const entries = () => readdirSync(root, { recursive: true });
  await expect(buildOnce(target(), buildAndFail)).rejects.toThrow("interrupted");
  expect(entries()).toEqual(["key"]);

  await Promise.all([buildOnce(target(), build), buildOnce(target(), build)]);
  await buildOnce(target(), buildAndFail);
  expect(entries()).toEqual(["key", "key/commit", "key/commit/dist"]);
  // It is as open to other users as any new directory.
  expect(statSync(target()).mode).toBe(statSync(join(root, "key")).mode);

  openCache(root, "other");
  expect(entries()).toEqual(["other"]);
});

const locked = {
  "": { version: "0.1.0" },
  "node_modules/level": { version: "10.0.0" },
  "node_modules/typescript": { version: "7.0.2", dev: true },
  "node_modules/vitest": { version: "5.1.1", dev: true },
};

test.each([
  ["the project's version", "", true],
  ["a new dependency", "node_modules/other", true],
  ["a test tool", "node_modules/vitest", true],
  ["a runtime dependency", "node_modules/level", false],
  ["a build tool", "node_modules/typescript", false],
])("after a change to %s (%s), the release shares node_modules: %s", (_what, path, isShared) => {
  const dropped = droppedPackages({ ...locked, [path]: { version: "99.0.0" } }, locked);
  expect(dropped).toEqual(isShared ? [] : undefined);
});

test("a package that the last release has dropped is added, unless it is nested", () => {
  const gone = { path: "node_modules/gone", version: "1.0.0" };
  expect(droppedPackages(locked, { ...locked, [gone.path]: gone })).toEqual([gone]);
  const nested = { ...locked, "node_modules/level/node_modules/gone": gone };
  expect(droppedPackages(locked, nested)).toBeUndefined();
});
