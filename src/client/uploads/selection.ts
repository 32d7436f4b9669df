// Which paths of a directory are uploaded. This file also runs in a browser, and Python's
// `_selection.py` follows it. A directory's path ends with a slash.
// @see docs/files-reference.md#ignored-files

import { privateKind } from "../../core/output/private-files.ts";
import type { LeftOut } from "../../present/left-out.ts";
import { hasNegationIn, ignoreFile, matchOf, type Rules } from "./patterns.ts";

/** `wanted` is a path that `!` in `.blanketignore` brings back. */
export type Verdict = LeftOut["cause"] | "sent" | "wanted";

/** A directory that is being listed. */
export interface Directory {
  /** Its path in the tree, which is empty at the top. */
  readonly prefix: string;
  readonly hasGit: boolean;
  /** The rules of this file in it, if that exists. */
  rulesOf(name: string): readonly Rules[];
  /** The paths in the tree that Git ignores below it. Undefined if the ignore files must decide. */
  askGit(): ReadonlySet<string> | undefined;
  /** Tells whether Git tracks a dotenv file below it. */
  tracker(): (path: string) => boolean;
}

/** What counts as ignored by Git. */
type Ignored =
  | "nothing"
  | "everything"
  | "if-repository"
  /** Without `rules`, Git has listed every path. */
  | { readonly paths?: ReadonlySet<string> | undefined; readonly rules?: readonly Rules[] };

/** The rules for the entries of one directory. */
export interface Scope {
  /** True for `--gitignore`, and false for `--no-gitignore`. */
  readonly gitignore: boolean | undefined;
  /** Those of `.blanketignore`, innermost first. */
  readonly rules: readonly Rules[];
  readonly ignored: Ignored;
  readonly isTracked: (path: string) => boolean;
}

/** The scope around a tree. `isCurrent` is true for `-f .`. */
export function topScope(gitignore?: boolean, isCurrent = false): Scope {
  const ignored = (gitignore ?? isCurrent) ? { rules: [] } : asIfNamed(gitignore);
  return { gitignore, rules: [], ignored, isTracked: () => false };
}

function asIfNamed(gitignore: boolean | undefined): Ignored {
  return gitignore === false ? "nothing" : "if-repository";
}

/** `verdict` is that of the directory itself. */
export function enter(outer: Scope, directory: Directory, verdict: Verdict): Scope {
  const isTop = directory.prefix === "" || directory.hasGit;
  let { ignored } = outer;
  if (verdict === "wanted") ignored = asIfNamed(outer.gitignore);
  if (verdict === "ignored") ignored = "everything";
  return {
    gitignore: outer.gitignore,
    rules: [...directory.rulesOf(ignoreFile), ...outer.rules],
    ignored: ignoredIn(directory, ignored, isTop),
    isTracked: isTop ? directory.tracker() : outer.isTracked,
  };
}

function ignoredIn(directory: Directory, outer: Ignored, isTop: boolean): Ignored {
  if (outer === "if-repository")
    return directory.hasGit ? ignoredIn(directory, {}, isTop) : "nothing";
  if (typeof outer === "string") return outer;
  const paths = isTop ? directory.askGit() : undefined;
  if (paths !== undefined) return { paths };
  // The patterns of a repository do not reach into another one.
  const above = directory.hasGit ? directory.rulesOf(".git/info/exclude") : outer.rules;
  if (above === undefined) return outer;
  return { paths: outer.paths, rules: [...directory.rulesOf(".gitignore"), ...above] };
}

export function judge({ gitignore, rules, ignored, isTracked }: Scope, path: string): Verdict {
  const match = matchOf(rules, path);
  if (match?.isIgnored) return "pattern";
  const isNegated = match !== undefined;
  if (isNegated && gitignore !== true) return "wanted";
  const isDirectory = path.endsWith("/");
  const name = path.slice(path.lastIndexOf("/", path.length - 2) + 1, isDirectory ? -1 : undefined);
  const kind = privateKind(name, isDirectory, () => isNegated || isTracked(path));
  return kind ?? (isIgnored(ignored, path) ? "ignored" : "sent");
}

function isIgnored(ignored: Ignored, path: string): boolean {
  if (typeof ignored === "string") return ignored === "everything";
  const { paths, rules = [] } = ignored;
  return paths?.has(path.normalize()) === true || matchOf(rules, path)?.isIgnored === true;
}

/** Whether to look into a directory that Git ignores. */
export function hasWantedIn({ gitignore, rules }: Scope, directory: string): boolean {
  return gitignore !== true && hasNegationIn(rules, directory);
}
