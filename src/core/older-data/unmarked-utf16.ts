import { joined } from "../bytes.ts";

/**
 * Releases up to 0.5.0 took a file for UTF-16 if its first four bytes alternate with NUL, and
 * stored it as it was. Adds the byte order mark that such a file lacks.
 */
export function withUtf16Mark(bytes: Uint8Array): Uint8Array {
  const [a, b, c, d] = bytes;
  if (a !== 0 && b === 0 && c !== 0 && d === 0) return joined(Uint8Array.of(0xff, 0xfe), bytes);
  if (a === 0 && b !== 0 && c === 0 && d !== 0) return joined(Uint8Array.of(0xfe, 0xff), bytes);
  return bytes;
}

/** The same for a file of items. Without a newline, it is one-letter names between NULs. */
export function itemsWithUtf16Mark(bytes: Uint8Array): Uint8Array {
  return bytes.includes(0x0a) ? withUtf16Mark(bytes) : bytes;
}
