// Decides what a download leaves out. The node applies it, and so does a client whose node is too
// old. Python's `_exclude.py` has the same rules.

import { bytesText } from "../bytes.ts";
import { nameMatcher } from "../input/glob.ts";
import { limits } from "../limits.ts";
import { isReservedPath } from "./upload-path.ts";

/** A directory with one of these files is a virtual environment, of Python or of conda. */
export const environmentMarkers = ["pyvenv.cfg", "conda-meta/history"] as const;

/** After `python -m venv .`, these stand among the results. */
export const partsAtTop: ReadonlySet<string> = new Set([
  "bin",
  "conda-meta",
  "include",
  "lib",
  "lib64",
  "pyvenv.cfg",
]);

/** The path belongs to a virtual environment if one of these files exists. */
export function markersAbove(path: string): readonly string[] {
  const names = path.split("/");
  const prefixes = names.map((_name, depth) => names.slice(0, depth));
  return prefixes
    .slice(partsAtTop.has(names[0] ?? "") ? 0 : 1)
    .flatMap((prefix) => environmentMarkers.map((marker) => [...prefix, marker].join("/")));
}

const reasons = {
  pattern: "it is excluded",
  environment: "a virtual environment works only where it was made",
  protected: "a download never changes your virtual environment",
} as const;

export type ExclusionCause = keyof typeof reasons;

export interface Exclusion {
  readonly path: string;
  readonly isDirectory: boolean;
  readonly cause: ExclusionCause;
  readonly bytes: number;
}

export function omissionOf({ path, isDirectory, cause, bytes }: Exclusion) {
  const reason = `${reasons[cause]} (${bytesText(bytes)})`;
  return { path: isDirectory ? `${path}/` : path, reason, isLoss: false };
}

/** A repository is left out as a whole or not at all: a missing ref would count as deleted. */
export function isExcludable(path: string): boolean {
  return !isReservedPath(path) && !/(?:^|\/)\.git\//i.test(path);
}

/** Returns advice if the pattern is invalid. */
export function patternProblem(pattern: string): string | undefined {
  const names = namesOf(pattern);
  if (names.length === 0 || names.includes(".."))
    return "name something inside the task's directory, such as .venv or *.ckpt";
  if (pattern.startsWith("!")) return "a pattern cannot be negated, so name only what to leave out";
  if (pattern.includes("\\")) return "separate directories with /, and write a literal * as [*]";
  return undefined;
}

export function fitsInRequest(patterns: readonly string[]): boolean {
  return new TextEncoder().encode(JSON.stringify(patterns)).length <= limits.excludeBytesMax;
}

function namesOf(pattern: string): string[] {
  return pattern.split("/").filter((name) => name !== "" && name !== ".");
}

/** As in `.gitignore`, a pattern applies at any depth unless it has a slash before its end. */
function segmentsOf(pattern: string): readonly string[] {
  const names = namesOf(pattern);
  if (names.at(-1) === "**") names.push("*");
  return pattern.slice(0, -1).includes("/") ? names : ["**", ...names];
}

/** The same pattern for the tarball of a pack, which has a folder for each item. */
export function inEachFolder(pattern: string): string {
  return ["*", ...segmentsOf(pattern)].join("/") + (pattern.endsWith("/") ? "/" : "");
}

type Matcher = (path: string, isDirectory: boolean) => boolean;

/** Tests only the path itself. The caller leaves out the contents of a directory that matches. */
export function excludeMatcher(patterns: readonly string[]): Matcher {
  const matchers = patterns.map(matcherOf);
  return (path, isDirectory) =>
    matchers.some((matches) => matches(path, isDirectory)) && isExcludable(path);
}

function matcherOf(pattern: string): Matcher {
  // With a prefix on both sides, a wildcard matches a leading dot too.
  const tests = segmentsOf(pattern).map((one) => (one === "**" ? one : nameMatcher(`/${one}`)));
  return (path, isDirectory) => {
    if (pattern.endsWith("/") && !isDirectory) return false;
    const names = path.split("/");
    // The numbers of names that the segments so far can match, in ascending order.
    let counts = [0];
    for (const test of tests) {
      const [least] = counts;
      if (least === undefined) return false;
      counts =
        test === "**"
          ? [...names.keys()].slice(least)
          : counts.filter((at) => at < names.length && test(`/${names[at]}`)).map((at) => at + 1);
    }
    return counts.includes(names.length);
  };
}
