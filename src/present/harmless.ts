/** Includes line separators, and the characters that reorder the text around them. */
const control = /[\p{Cc}\u2028-\u202e\u2066-\u2069]/gu;

/** Replaces control characters with spaces, so text from tasks cannot inject terminal escapes. */
export function harmless(text: string): string {
  return text.replaceAll(control, " ");
}
