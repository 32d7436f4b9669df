import { spawnSync } from "node:child_process";
import { existsSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";

import { nameOf } from "../../archive/name-bytes.ts";
import { BlanketError } from "../../core/errors.ts";
import type { Observer } from "../api/observer.ts";

/**
 * The paths below a directory that git ignores, with a slash after a directory. Asking git covers
 * all of its sources of patterns, and spares tracked files. Undefined if the `.gitignore` files in
 * the directory must decide instead.
 * @throws UPLOAD_INVALID if the directory is in a repository whose patterns are not known
 */
export function ignoredByGit(
  directory: string,
  { onNotice }: Observer,
): readonly string[] | undefined {
  const listed = git(directory, "ls-files -z --others --ignored --exclude-standard --directory");
  if (listed.error !== undefined) {
    if (existsSync(join(directory, ".git")) || !hasGitAbove(realpathSync(directory))) return;
    throw unknownPatterns(directory, "git cannot be run");
  }
  const paths = nameOf(listed.stdout).split("\0").filter(Boolean);
  if (listed.status === 0 && paths.join() !== "./") return paths;
  const complaint = String(listed.stderr).trim().replaceAll(/\s+/g, " ");
  if (complaint.includes("not a git repository (or any")) return undefined;
  // Some versions of git fail below an ignored directory.
  if (listed.status !== 0 && git(directory, "check-ignore -q .").status !== 0)
    throw unknownPatterns(directory, complaint);
  const message = `git ignores all of ${directory}, so only the ignore files inside it apply.`;
  onNotice?.({ kind: "warning", message });
  return undefined;
}

function git(cwd: string, words: string) {
  // A hook's variables would name another repository than the one that the directory is in.
  // oxlint-disable-next-line node/no-process-env -- git inherits the others.
  const { GIT_DIR: _dir, GIT_WORK_TREE: _tree, GIT_INDEX_FILE: _index, ...env } = process.env;
  const args = ["-c", "core.fsmonitor=false", ...words.split(" ")];
  return spawnSync("git", args, { cwd, env: { ...env, LC_ALL: "C" }, maxBuffer: Infinity });
}

function hasGitAbove(path: string): boolean {
  const parent = dirname(path);
  return parent !== path && (existsSync(join(parent, ".git")) || hasGitAbove(parent));
}

function unknownPatterns(path: string, why: string): BlanketError {
  const advice = "fix that, or use a .blanketignore file instead of --gitignore";
  const message = `cannot tell which files git ignores in ${path} (${why}); ${advice}.`;
  return new BlanketError("UPLOAD_INVALID", message, { path });
}
