// Some loaders write an index beside their data. Their error does not say why that fails.

import { withNote } from "../output/checkpoint-paths.ts";
import type { Outcome } from "../register/value.ts";

/** How a command can name the files of a data set. */
export interface DataPlace {
  /** `NAME@VERSION`. */
  readonly reference: string;
  /** The absolute path of its tree. */
  readonly target: string;
  /** Of its link, if the task has one. */
  readonly path?: string;
}

/** A traceback ends with its error, and a launcher may add a few lines. */
export const logEndBytes = 4_096;

const refusal = /permission denied|read-only file system|EACCES|EROFS/i;
/** A shell's code for a file that is not executable, which is also EACCES. */
const notExecutable = 126;

export function mayBeRefusedWrite({ kind, exitCode }: Outcome): boolean {
  return kind === "error" && exitCode !== undefined && exitCode !== notExecutable;
}

/**
 * Adds to the reason if one line of `logEnd` has both the error and a path in a data set. That is
 * a guess from another program's words, so the cause and the exit code stay as they are.
 */
export function withRefusedWrite(
  outcome: Outcome,
  logEnd: Uint8Array,
  { places, directory }: { readonly places: readonly DataPlace[]; readonly directory: string },
): Outcome {
  if (!mayBeRefusedWrite(outcome)) return outcome;
  const lines = new TextDecoder().decode(logEnd).split("\n");
  const refusals = lines.filter((line) => refusal.test(line));
  const place = places.find((each) => refusals.some((line) => names(line, each, directory)));
  if (place === undefined) return outcome;
  const note = `its log ends with a refused write to the data set ${place.reference}, which is read-only; write indexes and caches to the task's directory, or make them before \`blanket data put\``;
  return withNote(outcome, note);
}

function names(line: string, { target, path }: DataPlace, directory: string): boolean {
  if (line.includes(target)) return true;
  if (path === undefined) return false;
  const words = line.replaceAll(`${directory}/`, "").split(/[^\w./-]+/);
  return words.some((word) => word.replace(/^\.\//, "").startsWith(`${path}/`));
}
