/**
 * Goal: an upload's commit is marked as modified exactly if the files that are sent differ from it.
 * Method: real checkouts in temporary directories.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { expect, onTestFinished, test, vi } from "vitest";

import { gitInBackground } from "../../../src/archive/git.ts";
import { gitStateAround } from "../../../src/client/uploads/git-status.ts";
import { readSources } from "../../../src/client/uploads/sources.ts";
import { commitsOf } from "../../../src/client/uploads/upload-commits.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

async function checkout(isCommitted = true) {
  const top = await tempDirectory();
  const identity = ["-c", "user.name=a", "-c", "user.email=a@example.com"];
  const git = (...words: string[]) =>
    execFileSync("git", [...identity, ...words], { cwd: top, encoding: "utf8" }).trim();
  function write(path: string, text = path): void {
    mkdirSync(dirname(join(top, path)), { recursive: true });
    writeFileSync(join(top, path), text);
  }
  git("init", "-q");
  for (const path of ["a b.py", "src/x.py", "src/y.py", "src2/z.py"]) write(path);
  write(".gitignore", "cache/\n");
  git("add", ".");
  if (isCommitted) git("commit", "-qm", top);
  return { top, git, write, commit: isCommitted ? git("rev-parse", "HEAD") : "" };
}

let warnings: string[] = [];
const observer = { onNotice: ({ message }) => void warnings.push(message) };

async function statesOf(...paths: string[]) {
  warnings = [];
  const given = paths.map((path, at) => ({ path, destination: `to${at}` }));
  const commits = await commitsOf(await readSources(given, { gitignore: true }), observer);
  return given.map(({ destination }) => commits.get(destination));
}

test("only the files that are sent count", async () => {
  const { top, write, commit } = await checkout();
  const paths = [".", "src", "src2", "a b.py"].map((path) => join(top, path));
  const modified = async () => (await statesOf(...paths)).map((state) => !!state?.isModified);
  write("src/cache/left-out");
  expect(await statesOf(...paths)).toEqual(paths.map(() => ({ commit })));
  expect(await gitStateAround(join(top, "src"), observer)).toEqual({ commit });
  expect(await statesOf(join(top, "src/cache/left-out"))).toEqual([{ commit, isModified: true }]);
  write("src2/new/untracked");
  expect(await modified()).toEqual([true, false, true, false]);
  expect(await gitStateAround(join(top, "src"), observer)).toEqual({ commit, isModified: true });
  rmSync(join(top, "src2/new"), { recursive: true });
  rmSync(join(top, "src/y.py"));
  expect(await modified()).toEqual([true, true, false, false]);
  write("a b.py", "edited");
  expect(await modified()).toEqual([true, true, false, true]);
});

test("each checkout and worktree has its own commit, and other files have none", async () => {
  const [one, two, empty] = [await checkout(), await checkout(), await checkout(false)];
  const outside = await tempDirectory();
  one.git("worktree", "add", "-q", "--detach", join(outside, "tree"));
  one.git("commit", "-qm", "later", "--allow-empty");
  writeFileSync(join(outside, "plain"), "");
  expect(
    await statesOf(one.top, two.top, join(outside, "tree"), empty.top, join(outside, "plain")),
  ).toEqual([
    { commit: one.git("rev-parse", "HEAD") },
    { commit: two.commit },
    { commit: one.commit },
    undefined,
    undefined,
  ]);
  expect(warnings).toEqual([]);
  writeFileSync(join(two.top, ".git/index"), "damaged");
  expect(await statesOf(join(two.top, "a b.py"))).toEqual([undefined]);
  expect(warnings).toEqual([expect.stringMatching(/not recorded.*index/)]);
});

test("a checkout without Git gets a warning", async () => {
  const { top } = await checkout();
  vi.stubEnv("PATH", top);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(await statesOf(join(top, "a b.py"))).toEqual([undefined]);
  expect(warnings).toEqual([expect.stringContaining("PATH")]);
});

test("a .git that is no repository hides no edit", async () => {
  const { top, write, commit } = await checkout();
  write("src/x.py", "edited");
  mkdirSync(join(top, "src/.git"));
  expect(await statesOf(join(top, "src/x.py"))).toEqual([{ commit, isModified: true }]);
  for (const path of ["HEAD", "objects/a", "refs/a"]) write(`src/.git/${path}`, "damaged");
  expect(await statesOf(join(top, "src/x.py"))).toEqual([undefined]);
  expect(warnings).toHaveLength(1);
});

test("output is whole or an error, also if Git ends while this process is busy", async () => {
  const { top, commit } = await checkout();
  // From there, the event loop runs its timers before it reads from pipes.
  await new Promise(setImmediate);
  const output = gitInBackground(top, ["rev-parse", "HEAD"], 1);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
  expect([`${commit}\n`, "failed"]).toContain(await output.then(String, () => "failed"));
});

test.each(["--skip-worktree", "--assume-unchanged"])(
  "an edit counts in spite of %s",
  async (flag) => {
    const { top, git, write, commit } = await checkout();
    git("update-index", flag, "src/x.py");
    write("src/x.py", "edited");
    expect(await statesOf(join(top, "src"), join(top, "src2"))).toEqual([
      { commit, isModified: true },
      { commit },
    ]);
  },
);
