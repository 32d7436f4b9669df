// Finds the lines of a script that are meant for a batch system, such as `#SBATCH --time=10`.

import { type BatchSystem, batchSystems } from "../driver/batch.ts";
import { splitScript } from "./command-words.ts";

export const prefixOf = { slurm: "#SBATCH", pbs: "#PBS", sge: "#$" } as const;

/** `#$` also starts a command that is commented out, so it must be followed by an option. */
export const directivePattern =
  /^\uFEFF?([ \t]*)(#SBATCH(?=[\s-]|$)|#PBS(?=[ \t]*-)|#\$(?=[ \t]*-[A-Za-z]))/m;

export interface Directive {
  readonly system: BatchSystem;
  readonly line: number;
  /** What follows the prefix. */
  readonly text: string;
  readonly counts: boolean;
}

/**
 * Slurm and PBS stop at the first command, and Grid Engine does not. Only PBS allows an indent.
 * A here-document may have the script of another job.
 */
export function directivesIn(text: string): readonly Directive[] {
  if (!directivePattern.test(text)) return [];
  const lines = text.replace(/^\uFEFF/, "").split(/\r?\n/);
  const firstCommand = lines.findIndex((line) => !/^\s*(?:#|$)/.test(line));
  const comments = new Set(splitScript(text).comments.map(({ words }) => words[0]?.trimEnd()));
  return lines.flatMap((line, index) => {
    const [, indent, prefix = ""] = directivePattern.exec(line) ?? [];
    const system = batchSystems.find((name) => prefixOf[name] === prefix);
    const isInHeader = firstCommand === -1 || index < firstCommand;
    if (system === undefined || !(isInHeader || comments.has(line.trim()))) return [];
    const counts = (isInHeader || system === "sge") && (indent === "" || system === "pbs");
    return [{ system, line: index + 1, text: line.trim().slice(prefix.length), counts }];
  });
}

/** The first line that a batch system would follow, whether or not it is valid. */
export function firstDirective(text: string): Directive | undefined {
  return directivesIn(text).find(({ counts }) => counts);
}
