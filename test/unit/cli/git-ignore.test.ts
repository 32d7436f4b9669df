/** `--gitignore` selects the files that git would. Uses real repositories. */
import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";

import { afterEach, beforeEach, expect, it, vi } from "vitest";

import { scanTree } from "../../../src/client/uploads/scan-tree.ts";
import { needs } from "../../support/needs.ts";
import { createProject } from "../../support/project.ts";

needs("git");

beforeEach(() => {
  vi.stubEnv("GIT_CONFIG_GLOBAL", "/dev/null");
  vi.stubEnv("GIT_CONFIG_NOSYSTEM", "1");
  // Git sets these for its hooks, which may run the tests.
  for (const name of ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE"]) vi.stubEnv(name, undefined);
});
afterEach(() => {
  vi.unstubAllEnvs();
});

/** Creates empty files, a `.gitignore` for each directory in `ignores`, and repositories. */
async function project(names: string, ignores: Record<string, string>, repositories = ["."]) {
  const { at, write } = await createProject("");
  for (const name of names.split(" ")) write({ [name]: "" });
  for (const [directory, patterns] of Object.entries(ignores))
    write({ [`${directory}/.gitignore`]: patterns.replaceAll(" ", "\n") });
  function git(words: string, directory = "."): void {
    const args = `-c user.name=otter -c user.email=otter@example.com ${words}`.split(" ");
    execFileSync("git", args, { cwd: at(directory), stdio: "pipe" });
  }
  for (const directory of repositories) git("init", directory);
  const sent = (directory = ".", onNotice?) =>
    scanTree(at(directory), { isAtTop: true, gitignore: true, onNotice })
      .entries.filter(({ kind, path }) => kind === "file" && !path.endsWith(".gitignore"))
      .map(({ path }) => path)
      .join(" ");
  return { at, write, git, sent };
}

it.each([
  ["in a repository", ["."]],
  ["without a repository", []],
])("follows negations and non-ASCII names %s", async (_, repositories) => {
  const { sent } = await project(
    "a.log keep.log build/keep.log data/x data/y sub/b.log sub/c.log größe 秘密.env 鍵/a",
    { ".": "*.log !keep.log build/ data/* !data/y 秘密.env 鍵/", sub: "!b.log" },
    repositories,
  );
  expect(sent()).toBe("data/y größe keep.log sub/b.log");
});

it("sends tracked files that match a pattern, and misses no deleted one", async () => {
  const { at, git, sent } = await project("a.log b.log build/a build/b gone", {
    ".": "*.log build",
  });
  git("add -f a.log build/a gone");
  rmSync(at("gone"));
  expect(sent()).toBe("a.log build/a");
});

it("applies the repository's patterns to a subdirectory", async () => {
  const { write, sent } = await project("app/a app/b.env app/c app/lib/d.env", { ".": "*.env" });
  write({ ".git/info/exclude": "/app/c" });
  expect(sent("app")).toBe("a");
});

it.each(["submodule", "nested repository"])("applies a %s's own patterns", async (kind) => {
  const names = "a.log lib/a.log lib/b.env lib/c.env";
  const { git, sent } = await project(names, { ".": "*.log", lib: "*.env" }, [".", "lib"]);
  git("add -f c.env", "lib");
  git("commit -m first", "lib");
  if (kind === "submodule")
    for (const words of ["add ./lib", "absorbgitdirs"]) git(`submodule ${words}`);
  expect(sent()).toMatch(/^(\.gitmodules )?lib\/a\.log lib\/c\.env$/);
});

it("applies .gitignore in a nested directory whose .git is no repository", async () => {
  const { sent } = await project("lib/.git/empty lib/a lib/b.env lib/c.log", {
    ".": "*.log",
    lib: "*.env",
  });
  expect(sent()).toBe("lib/a");
});

it.each(["work", "work/app"])("reads .gitignore in %s, which a repository ignores", async (top) => {
  const { sent } = await project(`${top}/a ${top}/b.env`, { ".": "work", [top]: "*.env" });
  const warn = vi.fn();
  expect(sent(top, warn)).toBe("a");
  expect(JSON.stringify(warn.mock.calls)).toContain("git ignores all of");
});

it.each(["*.env", "app/*"])(
  "sends nothing if %s matches each file of a directory",
  async (line) => {
    const { sent } = await project("app/a.env app/lib/b.env", { ".": line });
    expect(sent("app")).toBe("");
  },
);

it("ignores the variables that git sets for a hook", async () => {
  const { at, sent } = await project("a/x b/y b/z.env", { b: "*.env" }, ["a", "b"]);
  vi.stubEnv("GIT_DIR", at("a/.git"));
  vi.stubEnv("GIT_WORK_TREE", at("a"));
  expect(sent("b")).toBe("y");
});

it.each([".", "app"])("refuses %s if git does not trust the repository's owner", async (top) => {
  const { write, sent } = await project("app/a app/b.env app/c", { ".": "*.env" });
  write({ ".git/info/exclude": "c" });
  vi.stubEnv("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1");
  const message = expect.stringContaining("safe.directory");
  expect(() => sent(top)).toThrow(expect.objectContaining({ code: "UPLOAD_INVALID", message }));
});

it("reads .gitignore without git, but refuses a subdirectory of a repository", async () => {
  const { at, sent } = await project("app/a app/b.env", { ".": "*.env" });
  vi.stubEnv("PATH", at("app"));
  expect(sent()).toBe("app/a");
  expect(() => sent("app")).toThrow(expect.objectContaining({ code: "UPLOAD_INVALID" }));
});

it.each(["?.txt", "??.txt", "[é].txt", "[!a].txt", "[à-ü]?.txt", "voilà", "*à", "??? !秘"])(
  "matches the bytes of a name with %s, in both kinds of ignore file",
  async (patterns) => {
    const names = "a.txt é.txt ab.txt 秘.txt 秘 鍵 voilà voil";
    const { at, write, git, sent } = await project(names, { ".": patterns }, []);
    const byGitignore = sent();
    git("init");
    const byGit = sent();
    for (const name of [".git", ".gitignore"]) rmSync(at(name), { recursive: true });
    write({ ".blanketignore": `${patterns} .blanketignore`.replaceAll(" ", "\n") });
    expect([byGitignore, sent()]).toEqual([byGit, byGit]);
  },
);
