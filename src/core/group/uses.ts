// Finds the files that a step's `uses` names. @see docs/workflows.md#what-a-step-uses

import { didYouMean } from "../did-you-mean.ts";
import { BlanketError } from "../errors.ts";
import { outputMatcher } from "../output/select.ts";
import type { FileReference, Slice } from "../spec/file-reference.ts";
import type { Environment } from "../task-type/environment.ts";
import { placeholdersIn, type Uses } from "../task-type/step-controls.ts";

/** A single upload or included file, or an entry of a tree. */
export interface RunFile {
  readonly path: string;
  /** Equal for equal content, wherever it is stored. Empty for a directory. */
  readonly content: string;
  readonly source: FileReference;
  readonly slice?: Slice;
}

export interface FileIndex {
  readonly sources: readonly FileReference[];
  /** The files at or below each path. All of them are below `.`. */
  readonly below: ReadonlyMap<string, readonly RunFile[]>;
}

/** Of several files with one path, the last wins. */
export function indexFiles(sources: FileIndex["sources"], files: readonly RunFile[]): FileIndex {
  const below = new Map<string, RunFile[]>();
  for (const file of new Map(files.map((each) => [each.path, each])).values()) {
    const parts = file.path.split("/");
    for (const path of [".", ...parts.map((_, depth) => parts.slice(0, depth + 1).join("/"))]) {
      if (below.get(path)?.push(file) === undefined) below.set(path, [file]);
    }
  }
  return { sources, below };
}

/** The start that all matches of a glob, or of a path with placeholders, have in common. */
export function fixedStart(pattern: string): string {
  return pattern.replace(/^\.$|[*?[{\\].*/s, "");
}

/** `pattern` is a file, a directory or a glob. */
export function filesAt({ below }: FileIndex, pattern: string): readonly RunFile[] {
  const path = pattern.replaceAll(/^(?:\.\/+)+|\/+$/g, "") || ".";
  const start = fixedStart(path);
  if (below.has(path) || start === path) return below.get(path) ?? [];
  const matches = outputMatcher([path]);
  return (below.get(".") ?? []).filter((file) => file.path.startsWith(start) && matches(file.path));
}

/** Like `filesAt`, for a step or for the member with `item`. @throws FILE_UNKNOWN */
export function requireFiles(
  index: FileIndex,
  path: string,
  { item, variables }: { readonly item?: string | undefined; readonly variables: Environment },
): readonly RunFile[] {
  const files = filesAt(index, path);
  if (files.length > 0 || path === ".") return files;
  const known = [...index.below.keys(), ...index.sources.map((source) => source.path)];
  const name = `/${path.split("/").at(-1)}`;
  // A name that is merely similar would be another member's file.
  const similar = item === undefined ? didYouMean(path, known) : undefined;
  const close = known.find((other) => `/${other}`.endsWith(name)) ?? similar;
  const meant = Object.hasOwn(variables, path)
    ? `the variable, which is written "$${path}"`
    : close;
  const advice =
    meant === undefined
      ? "upload it with -f, or remove it: inputs/ and shared storage need no entry."
      : `did you mean ${meant}?`;
  const owner = item === undefined || item === path ? "" : ` for the item ${item}`;
  const message = `uses names ${path}${owner}, which is neither an upload nor an included file; ${advice}`;
  throw new BlanketError("FILE_UNKNOWN", message, { path });
}

/** Equal for equal files with equal paths, in whatever order and with whatever times. */
export function contentOf(files: readonly RunFile[]): string {
  return JSON.stringify(files.map(({ path, content }) => `${content} ${path}`).toSorted());
}

/** The paths that are the same for the whole step, and those that each member fills in. */
export function usedPaths({ uses, items }: { readonly uses?: Uses; readonly items?: unknown }) {
  const paths = uses?.files ?? [];
  const perMember = paths.filter((path) => items !== undefined && placeholdersIn(path).length > 0);
  return { shared: paths.filter((path) => !perMember.includes(path)), perMember };
}

/** The files at `patterns` that were added, removed or changed. Only empty directories count. */
export function changedPaths(
  before: FileIndex,
  after: FileIndex,
  patterns: readonly string[],
): readonly string[] {
  const contentsOf = (index: FileIndex) =>
    Object.fromEntries(
      patterns
        .flatMap((pattern) => filesAt(index, pattern))
        .flatMap(({ path, content }) =>
          index.below.get(path)?.length === 1 ? [[path, content]] : [],
        ),
    );
  return changedNames(contentsOf(before), contentsOf(after));
}

type Texts = Readonly<Record<string, string | undefined>>;

export function changedNames(before: Texts, after: Texts): readonly string[] {
  return Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name]);
}
