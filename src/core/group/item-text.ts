// What the readers of item files share. They keep a file's text and one offset for each item,
// because a million strings or objects would take several times the memory.
import { decodeText } from "../decode-text.ts";
import { BlanketError } from "../errors.ts";
import { limits } from "../limits.ts";

export interface ItemText {
  readonly text: string;
  /** An error about the line that contains `offset`. `message` follows "line 3 of NAME". */
  errorAt(offset: number, message: string): BlanketError;
}

/** NUL may separate names. At the start or beside a newline, it is a sign of UTF-16 or UTF-32. */
const misplacedNul = /^\0|\0\n|\n\0/;

/** @throws FIELD_INVALID */
export function decodeItemText(
  bytes: Uint8Array,
  fileName: string,
  forbiddenNul = misplacedNul,
): ItemText {
  if (bytes.length > limits.itemsBytesMax) {
    throw invalidArray(`${fileName} is larger than ${limits.itemsBytesMax} bytes: split it.`);
  }
  const { text, problem } = decodeText(bytes, forbiddenNul);
  if (problem !== undefined) throw invalidArray(`${fileName} ${problem}`);
  return {
    text,
    errorAt: (offset, message) =>
      invalidArray(`line ${lineAt(text, offset)} of ${fileName} ${message}`),
  };
}

export function invalidArray(message: string): BlanketError {
  return new BlanketError("FIELD_INVALID", message, { field: "array" });
}

/** NUL as `find -print0` writes it, or a lone CR as Excel for Mac does, or else LF. */
export function terminatorOf(text: string): string {
  if (text.includes("\0")) return "\0";
  return text.includes("\n") ? "\n" : "\r";
}

function lineAt(text: string, offset: number): number {
  const terminator = terminatorOf(text);
  let line = 1;
  let at = text.indexOf(terminator);
  for (; at !== -1 && at < offset; line += 1) at = text.indexOf(terminator, at + 1);
  return line;
}

/** @throws FIELD_INVALID if the text from `start` to `end` is too long for one item */
export function assertItemFits(source: ItemText, start: number, end: number): void {
  // A UTF-16 code unit takes at most 3 bytes in UTF-8.
  if ((end - start) * 3 <= limits.itemBytesMax) return;
  if (new TextEncoder().encode(source.text.slice(start, end)).length <= limits.itemBytesMax) return;
  throw source.errorAt(
    start,
    `is longer than ${limits.itemBytesMax} bytes, the limit for one item: put the data in a file, and list the file's name.`,
  );
}

export interface Offsets {
  readonly count: number;
  /** Offsets beyond the limit of an array are only counted, for the error that names the size. */
  push(offset: number): void;
  /** @throws RangeError */
  at(position: number): number;
}

export function createOffsets(): Offsets {
  let offsets = new Uint32Array(1_024);
  let count = 0;
  return {
    get count() {
      return count;
    },
    push(offset) {
      if (count === offsets.length && count < limits.arrayItemsMax) {
        const larger = new Uint32Array(count * 2);
        larger.set(offsets);
        offsets = larger;
      }
      if (count < offsets.length) offsets[count] = offset;
      count += 1;
    },
    at(position) {
      const offset = position < count ? offsets[position] : undefined;
      if (offset === undefined) throw new RangeError(`the array has no position ${position}`);
      return offset;
    },
  };
}

/** Whether the text from `start` to `end` has only spaces, tabs and line ends. */
export function isBlank(text: string, start: number, end: number): boolean {
  for (let at = start; at < end; at += 1) {
    const code = text.charCodeAt(at);
    if (code !== 0x20 && code !== 0x09 && code !== 0x0d && code !== 0x0a) return false;
  }
  return true;
}
