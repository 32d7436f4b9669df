import type { Hash } from "../ids.ts";
import { type Call, mainProgram } from "../task-type/command-words.ts";
import { masked } from "../task-type/mask.ts";

/** `schedule import` names a job `cron-WORD-HASH`, or `cron-WORD-HASH-NODE`. */
const importedName = /^cron-(.+?)-([\da-f]{6})(?=-|$)/;
/** A word of the program or the node may look like the hash too. */
const hashes = /(?<=.-)[\da-f]{6}(?=-|$)/g;

/**
 * The word in an imported job's name is a guess at its program, and can be a part of an argument.
 * It stays only if it is a program of `calls`, or the name that its author gave an anacron job.
 */
export function nameWithoutArguments(name: string, calls: readonly Call[], hash: Hash): string {
  const [start = "", word, digits = ""] = importedName.exec(name) ?? [];
  if (word === undefined || !hasHashOfLine(name, hash)) return name;
  const programs = calls.flatMap(({ program, launchers }) => [program ?? [], launchers].flat());
  if (programs.some((program) => slug(program) === word)) return name;
  return `cron-${slug(mainProgram(calls) ?? "")}-${digits}${name.slice(start.length)}`;
}

/** The hash of a line would let a receiver test guesses of a password in that line. */
export function nameInMessage(name: string, calls: readonly Call[], hash: Hash): string {
  if (!hasHashOfLine(name, hash)) return name;
  return nameWithoutArguments(name, calls, hash).replaceAll(hashes, masked);
}

/** An anacron job has the hash of its name instead. */
function hasHashOfLine(name: string, hash: Hash): boolean {
  const [, word, digits = ""] = importedName.exec(name) ?? [];
  return word !== undefined && !hash(JSON.stringify([word])).startsWith(digits);
}

/** Text as a part of a name. */
export function slug(text: string): string {
  const plain = text.replaceAll(/[^\w.]+/g, "-").slice(0, 40);
  return plain.replaceAll(/^[-.]+|[-.]+$/g, "") || "job";
}

/**
 * An imported job's title is a comment, which may be an earlier form of its command. So it ends
 * before its first option, and before a word such as `user:password@host`.
 */
export function titleWithoutArguments(title: string): string | undefined {
  const words = title.split(" ");
  const end = words.findIndex((word) => /^-+\w|[:@=]\S/.test(word));
  return words.slice(0, end < 0 ? undefined : end).join(" ") || undefined;
}
