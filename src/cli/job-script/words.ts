import { readIfJobScript } from "../../client/uploads/job-script.ts";
import { argumentsOf, type Word } from "../flags/read-words.ts";
import { isLocalFile } from "../present/missing-files.ts";
import { hasTypeExtension } from "../type-file/names.ts";

export interface LocalJobScript {
  readonly path: string;
  readonly text: string;
  /** Its arguments. */
  readonly rest: readonly string[];
}

/** If the first argument of `submit` is a job script, this takes the others out of the line. */
export function takeJobScript(words: readonly Word[]): {
  readonly script?: LocalJobScript;
  readonly words: readonly Word[];
} {
  const [path = "", ...rest] = argumentsOf(words);
  const text = isLocalFile(path) && !hasTypeExtension(path) ? readIfJobScript(path) : undefined;
  if (text === undefined) return { words };
  const first = words.find(({ kind }) => kind === "argument");
  const kept = words.filter((word) => word.kind !== "argument" || word === first);
  return { script: { path, text, rest }, words: kept };
}
