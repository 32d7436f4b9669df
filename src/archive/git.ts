// Asks the user's own Git, which knows the index and every source of patterns.

import { execFile, type ExecFileException, spawnSync } from "node:child_process";
import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { promisify } from "node:util";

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

/** Runs Git in the checkout at `top`. Rejects with an error whose message is the cause. */
export async function gitInBackground(
  top: string,
  words: readonly string[],
  timeoutMs: number,
): Promise<Buffer> {
  // Git would pass over a damaged repository, and report on the one around it.
  const env = { ...gitEnvironment(), GIT_CEILING_DIRECTORIES: dirname(top) };
  // The option `timeout` would cut the output, and still report success if Git has just ended.
  const signal = AbortSignal.timeout(timeoutMs);
  const options = { cwd: top, env, signal, maxBuffer: Infinity, encoding: "buffer" } as const;
  try {
    return (await promisify(execFile)("git", [...settings, ...words], options)).stdout;
  } catch (error) {
    const { code, signal: killer, stderr } = error as ExecFileException;
    const complaint = String(stderr ?? "")
      .trim()
      .replaceAll(/\s+/g, " ");
    const failure = complaint || `git failed with ${code ?? killer}`;
    const why = code === "ABORT_ERR" ? `git took over ${timeoutMs / 1_000} s` : failure;
    throw new Error(code === "ENOENT" ? "git is not on the PATH" : why, { cause: error });
  }
}

/**
 * The top of the checkout that has this real directory. Searches as Git does: upwards, on one file
 * system, and up to the first `.git` that is a file. See gitrepository-layout(5).
 */
export function checkoutOf(directory: string): string | undefined {
  const place = join(directory, ".git");
  if (statSync(place, { throwIfNoEntry: false })?.isFile()) {
    const target = /^gitdir: (.+)/.exec(readFileSync(place, "utf8"))?.[1];
    return target && existsSync(resolve(directory, target, "HEAD")) ? directory : undefined;
  }
  if (["HEAD", "objects", "refs"].every((name) => existsSync(join(place, name)))) return directory;
  const parent = dirname(directory);
  if (parent === directory || statSync(parent).dev !== statSync(directory).dev) return undefined;
  return checkoutOf(parent);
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
