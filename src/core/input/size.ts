import { limits } from "../limits.ts";

const sizePattern = /^(\d+(?:_\d+)*(?:\.\d+)?)\s*(?:b|bytes?|([kmgtp])(b|ib?))?$/i;
/** `Mb` is the symbol for megabits. */
const bitsPattern = /[KMGTP]i?b$/;

/**
 * Parses a size into bytes. A number means bytes. `kB`, `MB`, `GB` and `TB` are powers of 1000, and
 * `KiB`, `MiB`, `GiB` and `TiB` are powers of 1024. Returns undefined for invalid input, and for a
 * bare letter such as `10G`, on which other tools disagree.
 */
export function parseSize(given: string): number | undefined {
  const text = given.trim();
  const match = text.length > limits.valueCharactersMax ? null : sizePattern.exec(text);
  if (match === null || bitsPattern.test(text)) return undefined;
  const [, digits = "", prefix, suffix = ""] = match;
  const base = /^i/i.test(suffix) ? 1_024 : 1_000;
  const power = prefix === undefined ? 0 : "kmgtp".indexOf(prefix.toLowerCase()) + 1;
  const exact = Number(digits.replaceAll("_", "")) * base ** power;
  const bytes = power === 0 ? exact : Math.round(exact);
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}

/** Explains why {@link parseSize} rejects a value, and what to write instead. */
export function adviseOnSize(given: string): string {
  const [, count, letter] = /^(\d+(?:\.\d+)?) ?([kmgtp])b?$/i.exec(given.trim()) ?? [];
  if (letter === undefined) return 'use a number of bytes, or a size such as "100MB" or "10GiB"';
  const size = `${count}${letter.toUpperCase()}`;
  return `the unit is ambiguous, so write "${size}B" (powers of 1000) or "${size}iB" (powers of 1024)`;
}
