const plainWord = /^[\w@%+:,./-]+$/;

/** Quotes a word, if necessary, so that a POSIX shell reads it unchanged. */
export function shellWord(word: string): string {
  return plainWord.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
