// A shell sorts the folders of an array as text, so a glob puts member 10 before member 2.

import { type PlacedCall, splitScript } from "../task-type/command-words.ts";

const joiner = /^(?:cat|zcat|bzcat|xzcat|zstdcat|paste)$/;
const globOfFolders = /^"?(?:\.\/|\$\{?\w+\}?"?\/)?(inputs(?:\/[\w-]+)+)"?\/\*/;

/** The directories whose entries a script joins in the order of a glob, as in `inputs/part`. */
export function joinedDirectories(script: string): readonly string[] {
  const { calls } = splitScript(script);
  return calls.flatMap(({ program = "", words }, at) =>
    joiner.test(program) && !forgetsOrder(calls.slice(at))
      ? words.flatMap((word) => globOfFolders.exec(word)?.[1] ?? [])
      : [],
  );
}

/** Whether the pipeline that starts with the first of `calls` sorts or counts its lines. */
function forgetsOrder(calls: readonly PlacedCall[]): boolean {
  const last = calls.findIndex(({ after }) => after !== "|");
  return calls.slice(1, last + 1).some(({ program }) => program === "sort" || program === "wc");
}

/** Why a glob over these entries of `directory` gives a wrong result, if it does. */
export function globMistake(directory: string, names: readonly string[]): string | undefined {
  if (!names.every((name) => /^(?:0|[1-9]\d*)$/.test(name))) return undefined;
  const sorted = names.toSorted();
  const at = sorted.findIndex((name, n) => Number(name) > Number(sorted[n + 1]));
  if (at === -1) return undefined;
  const step = directory.replace("inputs/", "");
  return `the glob ${directory}/* would join member ${sorted[at]} before member ${sorted[at + 1]}; write $(blanket inputs ${step} FILE) instead, which lists the files in item order.`;
}
