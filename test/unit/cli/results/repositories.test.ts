/**
 * Goal: no download damages a Git repository. Method: real git, as the task and as the user.
 * @module-tag smoke
 */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";

import * as fc from "fast-check";
import { expect, test } from "vitest";

import { withoutStatCache } from "../../../../src/client/files/git-files.ts";
import { needs } from "../../../support/needs.ts";
import { createRoundTrip } from "../../../support/round-trip.ts";
import { treeOf } from "../../../support/tarballs.ts";

const env = {
  PATH: process.env["PATH"],
  GIT_CONFIG_GLOBAL: "/dev/null",
  GIT_CONFIG_NOSYSTEM: "1",
  GIT_AUTHOR_NAME: "a",
  GIT_COMMITTER_NAME: "a",
  EMAIL: "a@example.org",
};
const sh = (cwd: string, script: string) =>
  execFileSync("sh", ["-ec", script], { cwd, env, encoding: "utf8", stdio: "pipe" });
/** The commits of all branches, and the uncommitted changes. Fails if anything is damaged. */
const stateOf = (cwd: string) =>
  sh(cwd, "git fsck >&2; git gc -q; git log --all --format=%s%d; git status -suno");

async function repository(flags = "") {
  needs("git");
  const project = await createRoundTrip({ a: "1", "dir/b": "1" });
  sh(project.root, `git init -qb main ${flags}; git add .; git commit -qm one; git branch old`);
  const files = [".", ".git"];
  const start = (options) => project.start({ ...options, files });
  return { ...project, start, run: (options) => project.run({ ...options, files }) };
}

const commit = "echo 2 > a; git commit -qam two; git branch -qD old";
const writableObject = "object=$(find .git/objects -type f | head -n 1); chmod u+w $object";
const committed = "two (HEAD -> main)\none\n";
const ways = [{ node: "own" }, { node: "old" }, { changed: true }] as const;

test.each(ways)("keeps the user's commit, without noise from git status: %o", async (way) => {
  const { root, start } = await repository();
  const { task, finish } = await start(way);
  sh(task.root, "git status");
  sh(root, `${commit}; git gc -q`);
  expect(await finish()).toMatchObject({ unapplied: [], backups: [], conflicts: [] });
  expect(stateOf(root)).toBe(committed);
});

test.each(ways)("applies the task's commit, also after the user's git status: %o", async (way) => {
  const { root, start } = await repository();
  const { task, finish } = await start(way);
  sh(task.root, `${commit}; git gc -q`);
  sh(root, "touch -t 202001010000 dir/b; git status");
  expect(await finish()).toMatchObject({ unapplied: [], backups: ["a.~1~"] });
  expect(stateOf(root)).toBe(committed);
});

test.each([
  ["both committed", commit, "git commit -qm mine --allow-empty", "differs"],
  ["the task made a new one", "rm -rf .git; git init -q", "true", "replaced"],
  ["the task cut an object short", `${writableObject}; : >$object`, "true", "rewritten"],
])("leaves the repository alone if %s", async (_, byTask, byUser, cause) => {
  const { root, at, start } = await repository();
  const { task, finish } = await start({});
  sh(task.root, byTask);
  sh(root, byUser);
  const before = treeOf(at(".git"));
  expect((await finish()).unapplied).toEqual([{ path: ".git", cause }]);
  expect(treeOf(at(".git"))).toEqual(before);
});

test.each(ways)("never replaces an object with the task's copy: %o", async (way) => {
  const { root, start } = await repository();
  const { task, finish } = await start(way);
  const damage = "printf damage | dd of=$object conv=notrunc; chmod +x $object";
  sh(task.root, `${writableObject}; ${commit}; ${damage}`);
  expect((await finish()).unapplied).toEqual([]);
  expect(stateOf(root)).toBe(committed);
});

test("another directory gets the task's repository, and keeps one with other work", async () => {
  const { root, at, run } = await repository();
  await run({ get: "out" });
  for (const script of [commit, "git gc -q"]) {
    sh(root, `${script}; git -C out status`);
    expect((await run({ get: "out" })).backups.join()).not.toContain(".git");
    expect(treeOf(at("out/.git"))).toEqual(treeOf(at(".git")));
  }
  sh(at("out"), "git commit -qm mine --allow-empty");
  expect((await run({ get: "out" })).backups).toContain(".git.~1~");
  expect(stateOf(at("out"))).toBe(committed);
  expect(sh(at("out/.git.~1~"), "git fsck >&2; git log -1 --format=%s")).toBe("mine\n");
});

test("--changed takes no index that only git status has written", async () => {
  const { at, start } = await repository();
  const { task, finish } = await start({ get: "out", changed: true });
  sh(task.root, "git status");
  await finish();
  expect(existsSync(at("out/.git"))).toBe(false);
});

test.each([
  ["", 2],
  ["", 4],
  ["--object-format=sha256", 3],
])("an index %s of version %i is compared without its stat cache", async (flags, version) => {
  const { root, at } = await repository(flags);
  function indexAfter(script: string): Buffer {
    sh(root, script);
    return readFileSync(at(".git/index"));
  }
  const first = indexAfter(`touch c; git add -N c; git update-index --index-version ${version}`);
  const refreshed = indexAfter("touch -t 202001010000 a; git status");
  expect(refreshed).not.toEqual(first);
  expect(withoutStatCache(refreshed)).toEqual(withoutStatCache(first));
  const staged = indexAfter("git update-index --chmod=+x a");
  expect(withoutStatCache(staged)).not.toEqual(withoutStatCache(first));
  const damage = fc.tuple(fc.nat(first.length - 1), fc.nat(255), fc.nat(first.length));
  const survives = fc.property(damage, ([offset, byte, length]) => {
    const damaged = Buffer.from(first).fill(byte, offset, offset + 1);
    expect(withoutStatCache(damaged.subarray(0, length)).length).toBeLessThanOrEqual(length);
  });
  await fc.assert(survives);
});
