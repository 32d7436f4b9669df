// The files in a member's `cwd` that its text names, so that a retry can tell whether they changed.
// @see docs/workflows-reference.md#steps-with-a-cwd

import type { NamedFiles, Stamps } from "../record/record.ts";
import type { Environment } from "../task-type/environment.ts";

/** The stamp of something that could not be read in full. It equals no other. */
export const unknownStamp = "?";

const variable = /\{\{\s*\.(\w+)[^{}]{0,20}\}\}|\$\{(\w+)(?::?-([^{}]{0,200}))?\}|\$(\w+)/g;
/** The type of `blanket run` has its command in a variable. */
const evaluated = /\beval "\$(\w+)"/g;
const word = /[^\s;|&()<>=,:"'`]+/g;
const quotedWithSpace = /"([^"\n]*)"|'([^'\n]*)'/g;
const written = /(?:>\|?|\btee(?: -\w+)*\s|\s(?:-o|--out[\w-]*)[\s=])\s*["']?([^\s;|&()<>"'`]+)/g;
const directoryChange = /\b(?:cd|pushd|make -C)\s+["']?([^\s;|&()<>"'`]+)/g;
const pythonModule = /\s-m\s+([\w.]+)/g;
const code = /(?:\.(?:sh|bash|py|ipynb|r|rmd|jl|[cm]?js|ts|rb|pl|lua|m|sql|awk|mk)|makefile)$/i;
const pathLengthMax = 200;

function captured(text: string, pattern: RegExp): readonly string[] {
  return [...text.matchAll(pattern)].map((match) => match.slice(1).join(""));
}

export function isScript(path: string): boolean {
  return code.test(path);
}

/**
 * The paths and globs that a command in any language may read, relative to `cwd`. Most are words
 * that name no file. Those that it clearly writes are left out.
 */
export function pathsIn(command: string, variables: Environment, cwd: string): readonly string[] {
  return namedIn(command, variables, cwd).read;
}

/** Like `pathsIn`, with the paths that the command clearly writes. */
export function namedIn(command: string, variables: Environment, cwd: string) {
  const valueOf = (name = "") => (Object.hasOwn(variables, name) ? variables[name] : undefined);
  const text = command
    .replaceAll(evaluated, (all, name: string) => valueOf(name) ?? all)
    .replaceAll(
      variable,
      (all, ...[first, second, fallback, third]: (string | undefined)[]) =>
        valueOf(first ?? second ?? third) ?? fallback ?? all,
    );
  const words = [
    ...(text.match(word) ?? []),
    // The shell joins the parts of `"$NAME".yaml`.
    ...(text.replaceAll(/["']/g, "").match(word) ?? []),
    ...captured(text, quotedWithSpace),
    ...captured(text, pythonModule).map((name) => `${name.replaceAll(".", "/")}.py`),
    ...(/\bmake\b/.test(text) ? ["Makefile", "makefile"] : []),
  ];
  const directories = [".", ...new Set(captured(text, directoryChange))];
  const inAnyDirectory = (paths: readonly string[]) =>
    directories.flatMap((directory) =>
      paths.flatMap(
        (path) => relativeTo(cwd, path.startsWith("/") ? path : `${directory}/${path}`) ?? [],
      ),
    );
  const outputs = new Set(inAnyDirectory(captured(text, written)));
  // A lone `*` is more often a product or a part of SQL than a glob.
  const paths = inAnyDirectory(words.filter((each) => /[\p{L}\d]/u.test(each)));
  return {
    read: [...new Set(paths)].filter((path) => !outputs.has(path) && path.length <= pathLengthMax),
    written: [...outputs],
  };
}

/** Undefined for an absolute path outside `cwd`. */
function relativeTo(cwd: string, path: string): string | undefined {
  const prefix = `${cwd.replace(/\/+$/, "")}/`;
  if (path.startsWith("/") && !path.startsWith(prefix)) return undefined;
  const parts = (path.startsWith("/") ? path.slice(prefix.length) : path).split("/");
  return parts.filter((part) => part !== "" && part !== ".").join("/") || undefined;
}

/** An attempt's files at its start, and those among them that differed at its end. */
export interface Observed extends NamedFiles {
  readonly ends: Stamps;
}

/** The entries of `after` that differ from `before`. A file that has gone gets an empty stamp. */
export function differingStamps(before: Stamps, after: Stamps): Stamps {
  const entries = Object.keys(before).map((path) => [path, stampAt(after, path) ?? ""] as const);
  return Object.fromEntries(entries.filter(([path, stamp]) => stamp !== before[path]));
}

function stampAt(stamps: Stamps, path: string): string | undefined {
  return Object.hasOwn(stamps, path) ? stamps[path] : undefined;
}

/**
 * The files that make a retry repeat a step. `earlier` is the run of the step before `last`.
 *
 * A file that changed while the step ran is its output, or was edited meanwhile. It counts as an
 * output only if the earlier run created or changed it too, and if it is no script.
 */
export function staleFiles(last: Observed, now: Stamps, earlier?: Observed): readonly string[] {
  function isStale([path, atStart]: readonly [string, string]): boolean {
    const isUsed = last.used.includes(path);
    const current = stampAt(now, path);
    const atEnd = stampAt(last.ends, path);
    if (current === unknownStamp) return true;
    // A later step may have moved or removed its input.
    if (current === undefined) return isUsed || code.test(path);
    if (atEnd === undefined || code.test(path)) return current !== atStart;
    const wroteBefore =
      earlier && (stampAt(earlier.ends, path) !== undefined || !stampAt(earlier.stamps, path));
    return !wroteBefore || (isUsed && current !== atEnd);
  }
  return Object.entries(last.stamps)
    .filter((entry) => isStale(entry))
    .map(([path]) => path);
}
