import { limits } from "../limits.ts";

/** Whether the UTF-8 encoding is longer than `bytesMax`. Skips encoding for short strings. */
export function exceedsBytes(text: string, bytesMax: number): boolean {
  return text.length * 3 > bytesMax && new TextEncoder().encode(text).length > bytesMax;
}

export function hasControlCharacter(text: string): boolean {
  return /\p{Cc}/u.test(text);
}

/** A user's value, short enough for a message. */
export function quoted(text: string): string {
  return JSON.stringify(text.slice(0, limits.valueCharactersMax));
}
