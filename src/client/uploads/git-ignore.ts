import { existsSync, realpathSync } from "node:fs";
import { join } from "node:path";

import { checkoutOf, git, listedPaths } from "../../archive/git.ts";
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
    if (existsSync(join(directory, ".git")) || !checkoutOf(realpathSync(directory))) return;
    throw unknownPatterns(directory, "git cannot be run");
  }
  const paths = listedPaths(listed.stdout);
  // Git also lists a directory that no pattern matches, if all of its files are listed after it.
  if (listed.status === 0 && paths.join() !== "./")
    return paths.filter((path, at) => !(path.endsWith("/") && paths[at + 1]?.startsWith(path)));
  // Git exits with the same code for every failure.
  if (listed.status !== 0 && !checkoutOf(realpathSync(directory))) return undefined;
  // Some versions of git fail below an ignored directory.
  if (listed.status !== 0 && git(directory, "check-ignore -q .").status !== 0)
    throw unknownPatterns(directory, String(listed.stderr).trim().replaceAll(/\s+/g, " "));
  const message = `git ignores all of ${directory}, so only the ignore files inside it apply.`;
  onNotice?.({ kind: "warning", message });
  return undefined;
}

function unknownPatterns(path: string, why: string): BlanketError {
  const advice = "fix that, or send them too with --no-gitignore";
  const message = `cannot tell which files git ignores in ${path} (${why}); ${advice}.`;
  return new BlanketError("UPLOAD_INVALID", message, { path });
}
