// Asks the user's own Git, which knows the index and every source of patterns.

import { spawnSync } from "node:child_process";

import { nameOf } from "./name-bytes.ts";

export function git(cwd: string, words: string) {
  // A hook's variables would name another repository than the one that the directory is in.
  // oxlint-disable-next-line node/no-process-env -- git inherits the others.
  const { GIT_DIR: _dir, GIT_WORK_TREE: _tree, GIT_INDEX_FILE: _index, ...env } = process.env;
  const args = ["-c", "core.fsmonitor=false", ...words.split(" ")];
  return spawnSync("git", args, { cwd, env, maxBuffer: Infinity });
}

/** Git composes names on macOS, where the disk may not. So compare them with `normalize()`. */
export function listedPaths(output: Buffer): readonly string[] {
  return nameOf(output).normalize().split("\0").filter(Boolean);
}

/** Tells whether Git tracks a dotenv file below `directory`. If Git cannot say, it does not. */
export function trackedDotenvs(directory: string): (path: string) => boolean {
  let tracked: ReadonlySet<string> | undefined;
  return (path) => {
    if (tracked === undefined) {
      const { status, stdout } = git(directory, "ls-files -z -- *.env *.env.*");
      tracked = new Set(status === 0 ? listedPaths(stdout) : []);
    }
    return tracked.has(path.normalize());
  };
}
