// What a command sent, and whether its `--get` directory is the place that it came from.

import { statSync, type Stats } from "node:fs";
import { join, posix } from "node:path";
import { isDeepStrictEqual } from "node:util";

import { closedBitsOf } from "../../archive/entry.ts";
import { bytesOf } from "../../archive/name-bytes.ts";
import { realPathOf } from "../../client/files/local-tree.ts";
import {
  type LocalFile,
  seenOf,
  type SentFile,
  type TreeEntry,
} from "../../client/uploads/local-file.ts";
import {
  outerFirst,
  readSources,
  type SourceOptions,
  type Sources,
} from "../../client/uploads/sources.ts";
import { orUndefined, undefinedIf } from "../../core/errors.ts";

export type Input =
  | { readonly kind: "directory" }
  | { readonly kind: "link"; readonly target: string }
  | InputFile;

export interface InputFile {
  readonly kind: "file";
  readonly local: LocalFile;
  readonly isExecutable: boolean;
  readonly closedBits: number;
}

export interface Origins {
  /** The uploaded files with their blobs, by their path in the task's directory. */
  readonly sent: ReadonlyMap<string, SentFile>;
  /** All that was uploaded, by the same paths. */
  readonly inputs: ReadonlyMap<string, Input>;
  /** The inputs that came from the same path in the `--get` directory. */
  readonly inPlace: ReadonlyMap<string, Input>;
  /** The destinations of the uploaded directories that did. */
  readonly treesInPlace: readonly string[];
  /** The `--get` directory was uploaded, or has inputs in place. */
  readonly isSource: boolean;
  /** When the listing of the inputs began, in Unix milliseconds. */
  readonly scannedAt: number;
  /** The `--get` directory was left out as a whole, because it has results but no record. */
  readonly isLeftOut: boolean;
  /** Whether an upload in place left out this path, or something in it. */
  readonly isUnsent: (path: string) => boolean;
  /** Lists the inputs again, and returns the paths that were changed, added or removed. */
  changes(): Promise<readonly string[]>;
}

export function noOrigins(): Origins {
  return {
    sent: new Map(),
    inputs: new Map(),
    inPlace: new Map(),
    treesInPlace: [],
    isSource: false,
    scannedAt: Infinity,
    isLeftOut: false,
    isUnsent: () => false,
    changes: async () => [],
  };
}

/** Returns the options for an upload, and `origins`, which tells afterwards what it sent. */
export function watchUploads(get: string, gitignore: boolean | undefined) {
  const sent = new Map<string, SentFile>();
  let origins = noOrigins();
  // By the end of the task, the user may have renamed or removed a source.
  const isInPlace = ({ path, destination }: Source) =>
    realOf(join(get, destination)) === (realOf(path) ?? "");
  function onScanned(sources: Sources, scannedAt: number): void {
    const { trees, files } = sources;
    const own = { trees: trees.filter(isInPlace), files: files.filter(isInPlace) };
    const inputs = inputsOf(sources);
    // An upload that replaces a file of such a directory takes its place.
    const inPlace = new Map(
      [...inputsOf(own)].map(([path, one]) => [path, inputs.get(path) ?? one]),
    );
    origins = {
      sent,
      inputs,
      inPlace,
      treesInPlace: own.trees.map(({ destination }) => destination),
      isSource: inPlace.size > 0 || trees.some(({ path }) => realOf(get) === (realOf(path) ?? "")),
      scannedAt,
      isLeftOut: trees.some(({ lacksGet }) => lacksGet),
      isUnsent: unsentMatcher(own.trees, inPlace),
      changes: () => changesOf(sources, { get, gitignore }),
    };
  }
  return { sent, onScanned, origins: () => origins };
}

function unsentMatcher(trees: Sources["trees"], inputs: ReadonlyMap<string, Input>) {
  const named = new Set(trees.map(({ destination }) => destination));
  const paths = trees
    .flatMap(({ destination, leftOut }) => leftOut.map(({ path }) => posix.join(destination, path)))
    .map((path) => path.replace(/\/$/, ""))
    .filter((path) => !named.has(path) && inputs.get(path)?.kind !== "file");
  const unsent = new Set(paths);
  const holders = new Set(paths.flatMap(directoriesAbove));
  return (path: string): boolean =>
    holders.has(path) ||
    (!inputs.has(path) && [path, ...directoriesAbove(path)].some((one) => unsent.has(one)));
}

/** Outermost first. */
export function directoriesAbove(path: string): readonly string[] {
  const names = path.split("/");
  return names.slice(1).map((_, at) => names.slice(0, at + 1).join("/"));
}

type Source = Sources["trees"][number] | Sources["files"][number];

function realOf(path: string): string | undefined {
  return orUndefined(() => realPathOf(path));
}

/** A later upload overrides an earlier one, as in `contentsOf`. */
function inputsOf({ trees, files }: Pick<Sources, "trees" | "files">): Map<string, Input> {
  const inputs = new Map<string, Input>();
  function addDirectories(path: string): void {
    for (let one = path; one !== "."; one = posix.dirname(one))
      inputs.set(one, { kind: "directory" });
  }
  for (const { destination, entries } of outerFirst(trees)) {
    addDirectories(destination);
    for (const entry of entries) inputs.set(posix.join(destination, entry.path), inputOf(entry));
  }
  for (const { path, destination, stats, isExecutable } of files) {
    addDirectories(posix.dirname(destination));
    const local = { path, seen: seenOf(stats) };
    inputs.set(destination, {
      kind: "file",
      local,
      isExecutable,
      closedBits: closedBitsOf(stats.mode),
    });
  }
  return inputs;
}

function inputOf(entry: TreeEntry): Input {
  if (entry.kind === "link") return { kind: "link", target: entry.target };
  if (entry.kind !== "file" || entry.local === undefined) return { kind: "directory" };
  const { local, isExecutable, closedBits = 0 } = entry;
  return { kind: "file", local, isExecutable, closedBits };
}

async function changesOf(sent: Sources, given: SourceOptions): Promise<string[]> {
  const { trees, files, declared } = sent;
  const options = { ...given, declared: async () => declared };
  // An undated file is a temporary one, such as that of `--stdin`.
  const lasting = files.filter(({ isUndated }) => !isUndated);
  const before = inputsOf({ trees, files: lasting });
  const sources = await readSources([...trees, ...lasting], options).catch(
    undefinedIf("UPLOAD_INVALID", "UPLOAD_TOO_LARGE"),
  );
  // They could be sent before, so one of them has changed.
  if (sources === undefined) return ["."];
  const now = inputsOf(sources);
  const paths = new Set([...before.keys(), ...now.keys()]);
  return [...paths].filter((path) => !isDeepStrictEqual(before.get(path), now.get(path)));
}

export function isUnchanged({ path, seen }: LocalFile): boolean {
  const found = orUndefined(() => statSync(bytesOf(path)));
  return isAsSeen(found, seen);
}

export function isAsSeen(found: Stats | undefined, seen: LocalFile["seen"]): boolean {
  if (found?.size !== seen.size || found.ino !== seen.ino) return false;
  return found.mtimeMs === seen.mtimeMs && found.ctimeMs === seen.ctimeMs;
}
