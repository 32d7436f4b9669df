import { limits } from "../../core/limits.ts";

export interface LogLine {
  readonly text: string;
  /** Length in the file, including the line feed. */
  readonly bytes: number;
}

const newline = 0x0a;
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/**
 * The line that begins at `start`, or undefined if it is incomplete. A line ends at the next line
 * feed, or at the last character boundary within `limits.logLineBytesMax`. The result depends only
 * on the bytes from `start`, so a reader that resumes there sees the same lines.
 */
export function nextLine(bytes: Uint8Array, start: number): LogLine | undefined {
  const end = bytes.indexOf(newline, start);
  if (end !== -1 && end - start <= limits.logLineBytesMax) return line(bytes, start, end, 1);
  if (bytes.length - start <= limits.logLineBytesMax) return undefined;
  return line(bytes, start, cutBefore(bytes, start + limits.logLineBytesMax), 0);
}

/** The unterminated line at the end of a file, if any. */
export function lastLine(bytes: Uint8Array): LogLine | undefined {
  return bytes.length === 0 ? undefined : line(bytes, 0, bytes.length, 0);
}

/** Invalid bytes become U+FFFD. Everything else is preserved, including control characters. */
export function decodeText(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** The last UTF-8 character boundary at or before `index`. */
function cutBefore(bytes: Uint8Array, index: number): number {
  for (let back = 1; back <= 3; back += 1) {
    const lead = bytes[index - back];
    if (lead === undefined || lead < 0x80) return index;
    if (lead >= 0xc0) return characterBytes(lead) > back ? index - back : index;
  }
  return index;
}

function characterBytes(lead: number): number {
  if (lead >= 0xf0) return 4;
  return lead >= 0xe0 ? 3 : 2;
}

function line(bytes: Uint8Array, start: number, end: number, endBytes: number): LogLine {
  return { text: decodeText(bytes.subarray(start, end)), bytes: end - start + endBytes };
}
