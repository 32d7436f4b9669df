// Asks the user's own Git, which knows the index and every source of patterns.

import { execFile, spawnSync } from "node:child_process";

import { nameOf } from "./name-bytes.ts";

const settings = ["-c", "core.fsmonitor=false"];

/** A hook's variables would name another repository than the one that the directory is in. */
function gitEnvironment(): NodeJS.ProcessEnv {
  // oxlint-disable-next-line node/no-process-env -- git inherits the others.
  const { GIT_DIR: _dir, GIT_WORK_TREE: _tree, GIT_INDEX_FILE: _index, ...env } = process.env;
  return env;
}

export function git(cwd: string, words: string) {
  const options = { cwd, env: gitEnvironment(), maxBuffer: Infinity };
  return spawnSync("git", [...settings, ...words.split(" ")], options);
}

/** The output, or undefined if Git is missing, fails or takes too long. */
export function gitInBackground(
  cwd: string,
  words: readonly string[],
  timeoutMs: number,
): Promise<Buffer | undefined> {
  const options = { cwd, env: gitEnvironment(), maxBuffer: Infinity, timeout: timeoutMs };
  const output = new Promise<Buffer>((resolve, reject) => {
    execFile("git", [...settings, ...words], { ...options, encoding: "buffer" }, (error, stdout) =>
      error ? reject(error) : resolve(stdout),
    );
  });
  return output.catch(() => undefined);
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
