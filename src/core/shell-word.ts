import { BlanketError } from "./errors.ts";

const plainWord = /^[\w@%+:,./-]+$/;

/** Quotes a word, if necessary, so that a POSIX shell reads it unchanged. */
export function shellWord(word: string): string {
  return plainWord.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/**
 * Quotes arguments so that a shell splits the result into the same arguments. A single argument is
 * already a shell command line: `blanket run 'make && make test'`.
 */
export function shellLine(words: readonly string[]): string {
  const [only] = words;
  if (words.length === 1 && only !== undefined) return only;
  if (only?.startsWith("#!")) {
    const message =
      "a #! script must be one quoted word, and takes no arguments; pass values with -e NAME=VALUE.";
    throw new BlanketError("COMMAND_INVALID", message);
  }
  return words.map(shellWord).join(" ");
}
