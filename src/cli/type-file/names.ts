import { basename } from "node:path";

import { typeNameOf } from "../../config/task-type/type-file-name.ts";
import { limits } from "../../core/limits.ts";
import { submittedTypeName } from "../../core/spec/submitted-file.ts";
import { shellWord } from "../../present/shell-word.ts";

export function hasTypeExtension(word: string): boolean {
  return typeNameOf(basename(word)) !== undefined;
}

/** A file may have any name, so the characters that a type's name cannot have are replaced. */
export function stemFor(path: string): string {
  const stem = (typeNameOf(basename(path)) ?? "").replaceAll(/^-|[^\w.-]+/g, "_");
  return stem.slice(0, limits.typeNameBytesMax - submittedTypeName("").length);
}

/** The types that a word in a filter can mean. */
export function typesMeant(word: string): readonly string[] {
  return hasTypeExtension(word) ? [...new Set([word, submittedTypeName(stemFor(word))])] : [word];
}

/** `sbatch` and `qsub` take a script in place of the type. */
export function scriptAdvice(path: string): string {
  const command = `blanket run -f ${shellWord(path)} -- ${shellWord(`./${basename(path)}`)}`;
  return `To run this file, use \`${command}\`.`;
}
