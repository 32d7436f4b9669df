import { statSync } from "node:fs";
import { basename } from "node:path";

import { typeNameOf } from "../../config/task-type/type-file-name.ts";
import { orUndefined } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { shellWord } from "../../core/shell-word.ts";
import { submittedTypeName } from "../../core/spec/submitted-file.ts";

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

/** For a script without directives, which `sbatch` and `qsub` would take in place of the type. */
export function scriptAdvice(path: string): string {
  return `To run this file, use \`blanket run -f ${shellWord(path)} -- ${localCommand(path)}\`.`;
}

/** The command that runs a local file after `-f` has sent it. */
export function localCommand(path: string): string {
  const mode = orUndefined(() => statSync(path).mode) ?? 0o755;
  const needsShell = path.endsWith(".sh") && (mode & 0o100) === 0;
  return `${needsShell ? "bash " : ""}${shellWord(`./${basename(path)}`)}`;
}
