import { BlanketError } from "../errors.ts";
import { expandBraces, nameMatcher } from "../input/glob.ts";
import { limits } from "../limits.ts";
import { logOrderName } from "../log/order.ts";
import { inputsDirectory, tablesDirectory } from "../spec/group-files.ts";
import { failureName } from "../task-type/shell-traps.ts";
import { resultFileName } from "./result.ts";

/** A task's directory. Paths are relative, and the root is the empty string. */
export interface OutputSource {
  /** Sorted. */
  names(directory: string): Promise<readonly string[]>;
  /** False for a link to a directory. */
  isDirectory(path: string): Promise<boolean>;
}

export interface SelectedEntry {
  readonly path: string;
  readonly isDirectory: boolean;
  /** A pattern matches it, and none of the directories above it. */
  readonly isMatch: boolean;
  /** False for a directory that is there only because something in it is selected. */
  readonly isSelected: boolean;
}

export interface Selection {
  /** Each directory comes before its contents. */
  readonly entries: readonly SelectedEntry[];
  /** The patterns that match nothing. */
  readonly unmatched: readonly string[];
}

/** What is left of a pattern below some directory, as a linked list of its path segments. */
interface Rest {
  readonly pattern: string;
  /** Absent at the pattern's end. */
  readonly segment?: {
    readonly text: string;
    readonly matches: (name: string) => boolean;
    readonly next: Rest;
  };
}

interface Walk {
  readonly source: OutputSource;
  readonly entries: SelectedEntry[];
  readonly unmatched: Set<string>;
}

const ownFile = /^blanket\.(?:std(?:out|err)\.(?:log|hole)|stdin|progress)$/i;

/**
 * Finds the files that a task's `outputs` name. A directory stands for everything in it. Blanket's
 * own files never match, and `inputs/` matches only patterns that start with that name.
 * @throws UPLOAD_TOO_LARGE
 */
export async function selectOutputs(
  patterns: readonly string[],
  source: OutputSource,
): Promise<Selection> {
  const walk: Walk = { source, entries: [], unmatched: new Set(patterns) };
  await visit(walk, "", compileAll(patterns), false);
  return { entries: walk.entries, unmatched: [...walk.unmatched] };
}

/** Makes a test for whether `patterns` name a path, or a directory above it. */
export function outputMatcher(patterns: readonly string[]): (path: string) => boolean {
  const all = compileAll(patterns);
  return (path) => {
    let rests = all;
    return path.split("/").some((name, depth) => {
      rests = advance(depth === 0 ? applicableAtRoot(rests, name) : rests, name);
      return rests.some(({ segment }) => segment === undefined);
    });
  };
}

/** Like `outputMatcher`, but is also true for a directory below which they may name something. */
export function outputSearcher(patterns: readonly string[]): (directory: string) => boolean {
  const all = compileAll(patterns);
  const isOutput = outputMatcher(patterns);
  return (directory) => isOutput(directory) || directory.split("/").reduce(advance, all).length > 0;
}

function compileAll(patterns: readonly string[]): readonly Rest[] {
  return withSkips(
    patterns.flatMap((pattern) =>
      (expandBraces(pattern) ?? []).map((alternative) => compile(pattern, alternative)),
    ),
  );
}

function compile(pattern: string, alternative: string): Rest {
  const texts = alternative.split("/").filter((text) => text !== "" && text !== ".");
  // A trailing `**` needs at least one entry, and `.` means the same.
  const isAll = texts.length === 0 || texts.at(-1) === "**";
  let rest: Rest = { pattern };
  if (isAll) rest = { pattern, segment: { text: "*", matches: () => true, next: rest } };
  for (const text of texts.slice(0, isAll ? -1 : undefined).toReversed()) {
    rest = { pattern, segment: { text, matches: nameMatcher(text), next: rest } };
  }
  return rest;
}

/** Adds what follows each `**`, which may stand for no directory at all. */
function withSkips(rests: readonly Rest[]): readonly Rest[] {
  const all = new Set(rests);
  for (const { segment } of all) if (segment?.text === "**") all.add(segment.next);
  return [...all];
}

function advance(rests: readonly Rest[], name: string): readonly Rest[] {
  return withSkips(
    rests.flatMap((rest) => {
      if (rest.segment?.matches(name) !== true) return [];
      return rest.segment.text === "**" ? rest : rest.segment.next;
    }),
  );
}

function applicableAtRoot(rests: readonly Rest[], name: string): readonly Rest[] {
  if ([resultFileName, logOrderName, failureName].includes(name) || ownFile.test(name)) return [];
  return name === inputsDirectory || name === tablesDirectory
    ? rests.filter(({ segment }) => segment?.text === name)
    : rests;
}

async function visit(
  walk: Walk,
  directory: string,
  rests: readonly Rest[],
  isInside: boolean,
): Promise<void> {
  const { source, entries, unmatched } = walk;
  for (const name of await source.names(directory)) {
    const next = advance(directory === "" ? applicableAtRoot(rests, name) : rests, name);
    if (next.length === 0 && !isInside) continue;
    const ended = next.filter(({ segment }) => segment === undefined);
    for (const { pattern } of ended) unmatched.delete(pattern);
    const isSelected = isInside || ended.length > 0;
    const path = directory === "" ? name : `${directory}/${name}`;
    const isDirectory = await source.isDirectory(path);
    const count = entries.push({ path, isDirectory, isSelected, isMatch: isSelected && !isInside });
    if (count > limits.treeEntriesMax) throw tooMany();
    if (isDirectory) await visit(walk, path, next, isSelected);
    // A directory that is not selected stays only as the parent of something that is.
    if (!isSelected && entries.length === count) entries.pop();
  }
}

function tooMany(): BlanketError {
  const message = `the outputs have more than ${limits.treeEntriesMax} entries; pack some into an archive.`;
  return new BlanketError("UPLOAD_TOO_LARGE", message);
}
