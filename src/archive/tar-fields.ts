import { BlanketError } from "../core/errors.ts";
import { nameOf } from "./name-bytes.ts";

/** A pax record. A key may repeat. */
export type PaxRecord = readonly [key: string, value: string];

export function invalidArchive(why: string, cause?: unknown): BlanketError {
  const sentence = `the archive is truncated or is not a valid tar.gz file (${why}); send it again.`;
  return new BlanketError("UPLOAD_INVALID", sentence, {}, cause);
}

/** A text field, which ends at its first NUL. */
export function textIn(bytes: Buffer, start: number, length: number): string {
  const last = Math.min(start + length, bytes.length);
  let end = start;
  while (end < last && bytes[end] !== 0) end += 1;
  const text = bytes.toString("utf8", start, end);
  // Only a name that is not UTF-8, or has this very character, needs the exact decoder.
  return text.includes("\ufffd") ? nameOf(bytes.subarray(start, end)) : text;
}

/** A number field: octal, or big-endian base 256 if its highest bit is set (GNU). */
export function numberIn(bytes: Buffer, start: number, length: number): number {
  const first = bytes[start] ?? 0;
  if (first >= 0x80) {
    const rest = bytes.subarray(start + 1, start + length);
    return checked(rest.reduce((value, byte) => value * 256 + byte, first - 0x80));
  }
  const text = textIn(bytes, start, length).trim();
  return checked(/^[0-7]*$/.test(text) ? Number.parseInt(`0${text}`, 8) : Number.NaN);
}

export function decimal(text: string | undefined): number {
  return checked(/^\d+$/.test(text ?? "") ? Number(text) : Number.NaN);
}

function checked(value: number): number {
  if (!Number.isSafeInteger(value)) throw invalidArchive("invalid number in a header");
  return value;
}

/** Parses the records of an extended header: `LENGTH KEY=VALUE\n`. */
export function paxRecords(content: Buffer): readonly PaxRecord[] {
  const records: PaxRecord[] = [];
  for (let at = 0; at < content.length;) {
    const digits = /^\d+(?= )/.exec(content.toString("latin1", at, at + 20))?.[0] ?? "";
    const record = content.subarray(at, at + Number(digits));
    const equals = record.indexOf("=");
    if (equals === -1 || record.length !== Number(digits) || record.at(-1) !== 0x0a) {
      throw invalidArchive("invalid extended header");
    }
    const key = record.toString("utf8", digits.length + 1, equals);
    const value = record.subarray(equals + 1, -1);
    at += record.length;
    // Other times, owners and extended attributes are not restored.
    if (!usedKeys.test(key)) continue;
    if (value.includes(0)) throw invalidArchive(`NUL in the extended header field ${key}`);
    records.push([key, nameOf(value)]);
  }
  return records;
}

const usedKeys =
  /^(?:path|linkpath|size|mtime|GNU\.sparse\.\w+|GNU\.volume\.offset|SCHILY\.realsize|SUN\.holesdata)$/;
