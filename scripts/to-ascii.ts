/**
 * V8 keeps a program's source, with two bytes for every character if one of them is not Latin-1.
 * esbuild escapes strings and names, but not regular expressions and comments.
 */
export function toAscii(code: string): string {
  return code.replaceAll(
    /[\u0080-\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
