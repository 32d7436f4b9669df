import type { PosixShell } from "./executor.ts";
import type { HereDocument } from "./shell-document.ts";

/** The shell context of a position in a command. A quoted value is safe only in a `word`. */
export type Place =
  | "word"
  | "single"
  | "double"
  | "backticks"
  | "document"
  | "comment"
  | "parameter"
  | "arithmetic"
  | "subscript"
  | "backslash"
  | "dollar"
  | "unknown";

/** One level of syntactic nesting. The outermost frame is the command itself. */
export type Frame =
  | { readonly kind: "code"; readonly list: boolean; depth: number; wordFrom: number }
  | { readonly kind: "double" }
  | { readonly kind: "parameter" }
  | { readonly kind: "arithmetic"; depth: number; shifted: boolean };

/** A frame that holds commands: the top level, or the inside of `$(…)`. */
export type CodeFrame = Extract<Frame, { kind: "code" }>;

/** The scanner's state. Token functions return false once the scan is no longer reliable. */
export interface Scan {
  readonly text: string;
  readonly shell: PosixShell;
  readonly frames: Frame[];
  readonly places: Place[];
  /** Here-documents whose bodies start after the next newline. */
  documents: HereDocument[];
  at: number;
  /** Offset of the last character that was escaped by a backslash. */
  escapedAt: number;
}

/** `list` is true for the `(…)` of an array assignment. */
export function code(wordFrom: number, list = false): Frame {
  return { kind: "code", list, depth: 0, wordFrom };
}

/** Consumes an opening token of `length` characters and pushes its frame. */
export function enter(scan: Scan, length: number, frame: Frame): boolean {
  scan.frames.push(frame);
  scan.at += length;
  return true;
}

/** Consumes up to and including `last`, and records `place` for each placeholder on the way. */
export function skip(scan: Scan, last: number, place: Place): boolean {
  const end = last < 0 ? scan.text.length : last + 1;
  for (; scan.at < end; scan.at += 1) {
    if (scan.text[scan.at] === "\0") scan.places.push(place);
  }
  return true;
}

/** Consumes an ordinary character. */
export function character(scan: Scan): boolean {
  scan.at += 1;
  return true;
}

/** Consumes `'…'`. */
export function singleQuotes(scan: Scan): boolean {
  return skip(scan, scan.text.indexOf("'", scan.at + 1), "single");
}

/** The frame of `((…))` and `$((…))`. */
export function arithmetic(): Frame {
  return { kind: "arithmetic", depth: 2, shifted: false };
}
