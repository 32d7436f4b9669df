// The source files in a `cwd` that a step without `uses` may load, although it does not name them.
// @see docs/workflows-reference.md#steps-with-a-cwd

import { isScript } from "./named-files.ts";

const compiled = /\.(?:[ch](?:pp|xx)?|cc|cuh?|f(?:90)?|go|rs|java|scala|pyx|smk|nf|stan)$/i;
/** Most JSON files are data or results. */
const settings = /\.(?:ya?ml|toml|ini|cfg|conf)$|(?:conf|param|setting).*\.json$/i;

export function isSource(path: string): boolean {
  return isScript(path) || compiled.test(path) || settings.test(path);
}

/** Paths are relative to `directory`, and times are in Unix milliseconds. */
export interface SourcesQuery {
  readonly directory: string;
  /** When the run was submitted. */
  readonly from: number;
  /** When its last round ended. */
  readonly until: number;
  /** The files that only other steps name. */
  readonly ofOthers: readonly string[];
  /** The files that the items of the step name. Each item compares its own. */
  readonly ofItems: readonly string[];
  /** The files that commands write. */
  readonly written: readonly string[];
  /** The names of the run's type files, whose changes a retry finds by their keys. */
  readonly typeFiles: readonly string[];
}

export interface ChangedSource {
  readonly path: string;
  readonly changedAt: number;
}

export interface SourceFile extends ChangedSource {
  /** When its directory was created, or 0 if that is unknown or it is the `cwd`. */
  readonly directoryAt: number;
  /** Undefined if it cannot be read. */
  read(): Promise<string | undefined>;
}

/** The sources that have changed since the submission and that the step may load, newest first. */
export async function changedSources(
  all: readonly SourceFile[],
  query: SourcesQuery,
): Promise<readonly ChangedSource[]> {
  const sources = all.filter(
    (file) => !isOutput(file, query) && !query.typeFiles.includes(nameOf(file.path)),
  );
  const changed = sources.filter(({ changedAt }) => changedAt > query.from);
  const ofOthers = new Set(query.ofOthers);
  const ofItems = new Set(query.ofItems);
  // The file of another step or item counts if one of this step has its name, as in an import.
  const loaded = new Set(sources.filter(({ path }) => !ofOthers.has(path)));
  const apart = new Set([
    ...sources.filter((file) => !loaded.has(file)),
    ...changed.filter(({ path }) => ofItems.has(path)),
  ]);
  for (const file of loaded) {
    if (!changed.some((one) => apart.has(one))) break;
    const text = await file.read();
    const words = text === undefined ? undefined : wordsIn(text);
    for (const other of apart) {
      if (other === file || words?.includes(importWords(other.path)) === false) continue;
      apart.delete(other);
      loaded.add(other);
    }
  }
  return changed
    .filter((file) => !apart.has(file))
    .map(({ path, changedAt }) => ({ path, changedAt }))
    .toSorted((a, b) => b.changedAt - a.changedAt);
}

/** A file that changed during the run may have been edited, unless something shows otherwise. */
function isOutput(file: SourceFile, { from, until, written }: SourcesQuery): boolean {
  const isDuringRun = (time: number) => time > from && time <= until;
  if (!isDuringRun(file.changedAt)) return false;
  return written.includes(file.path) || isDuringRun(file.directoryAt);
}

function nameOf(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

/** Whether a command may load the file, as `python -c "import plot"` loads plot.py. */
export function mayImport(command: string, path: string): boolean {
  return wordsIn(command).includes(importWords(path));
}

/** A number alone would be found in any script. */
function importWords(path: string): string {
  const stem = nameOf(path).replace(/\.\w+$/, "");
  return wordsIn(/\p{L}/u.test(stem) ? stem : nameOf(path));
}

/** With one space around each word, so that `includes` finds only whole words. */
function wordsIn(text: string): string {
  return ` ${text} `.replaceAll(/[^\p{L}\d_]+/gu, " ");
}
