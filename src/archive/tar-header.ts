import { isUtf8 } from "node:buffer";

import { formatSeconds } from "../core/output/file-times.ts";
import type { ArchiveEntry } from "./entry.ts";
import { bytesOf } from "./name-bytes.ts";

/** Everything in a tar is a multiple of this. */
export const blockBytes = 512;

/** The limits of a ustar header. Larger values go into an extended header. */
const nameBytesMax = 100;
const numberMax = 0o77777777777;

/** Stands for an entry without a time. Some tools treat 0 as missing, so it is 1980. */
export const undatedSeconds = 315_532_800;

/** POSIX leaves the capital letters to implementations. */
const typeFlags = { file: "0", link: "2", directory: "5", upload: "U" } as const;

const space = 0x20;
const digitZero = 0x30;
const zeros = new Uint8Array(blockBytes);
const noBytes = new Uint8Array(0);
const magic = Buffer.from("ustar\u000000");

interface Fields {
  readonly name: Uint8Array;
  readonly mode: number;
  readonly sizeBytes: number;
  readonly typeFlag: string;
  readonly linkName: Uint8Array;
  readonly modifiedAt?: number | undefined;
}

/**
 * The header blocks that precede an entry's content.
 * @see https://pubs.opengroup.org/onlinepubs/9799919799/utilities/pax.html "ustar" and "pax"
 */
export function tarHeader(entry: ArchiveEntry): Uint8Array {
  const name = bytesOf(entry.kind === "directory" ? `${entry.path}/` : entry.path);
  const linkName = "target" in entry ? bytesOf(entry.target) : noBytes;
  const sizeBytes = entry.kind === "file" ? entry.sizeBytes : 0;
  const isPlainFile = "isExecutable" in entry && !entry.isExecutable;
  const { modifiedAt } = entry;
  const closedBits = entry.kind === "link" ? 0 : (entry.closedBits ?? 0);
  const mode = (isPlainFile ? 0o644 : 0o755) & ~closedBits;
  const typeFlag = typeFlags[entry.kind];
  return headerOf({ name, linkName, sizeBytes, typeFlag, mode, modifiedAt });
}

function headerOf(fields: Fields): Uint8Array {
  const { name, linkName, sizeBytes, modifiedAt } = fields;
  const header = block(fields);
  const fits = !isLong(name) && !isLong(linkName) && sizeBytes <= numberMax;
  if (fits) return modifiedAt === undefined ? header : withTime(header, modifiedAt);
  const extended = Buffer.concat([
    ...(isLong(name) && isUtf8(name) ? [extendedRecord("path", name)] : []),
    ...(isLong(linkName) && isUtf8(linkName) ? [extendedRecord("linkpath", linkName)] : []),
    ...(sizeBytes > numberMax ? [extendedRecord("size", Buffer.from(String(sizeBytes)))] : []),
    ...(modifiedAt === undefined
      ? []
      : [extendedRecord("mtime", Buffer.from(formatSeconds(modifiedAt)))]),
  ]);
  return Buffer.concat([
    ...gnuLongName("L", name),
    ...gnuLongName("K", linkName),
    ...(extended.length === 0 ? [] : [extendedHeader("x", extended)]),
    header,
  ]);
}

/** The first block of an extended header, by the size of its content. */
const timeBlocks = new Map<number, Uint8Array>();

/** The usual extended header, which has only the time. Its length has two digits. */
function withTime(header: Uint8Array, modifiedAt: number): Uint8Array {
  const rest = ` mtime=${formatSeconds(modifiedAt)}\n`;
  const size = rest.length + 2;
  const first =
    timeBlocks.get(size) ?? extendedHeader("x", Buffer.alloc(size)).subarray(0, blockBytes);
  timeBlocks.set(size, first);
  const blocks = Buffer.allocUnsafe(3 * blockBytes).fill(0);
  blocks.set(first);
  blocks.write(`${size}${rest}`, blockBytes, "latin1");
  blocks.set(header, 2 * blockBytes);
  return blocks;
}

/** The length of `tarHeader`, which it avoids building for a plain file with a short name. */
export function headerBytesOf(entry: ArchiveEntry): number {
  const isOneBlock =
    entry.kind === "file" &&
    entry.modifiedAt === undefined &&
    entry.sizeBytes <= numberMax &&
    // A byte that is not UTF-8 counts as three here, which errs on the safe side.
    Buffer.byteLength(entry.path) <= nameBytesMax;
  return isOneBlock ? blockBytes : tarHeader(entry).length;
}

function isLong(name: Uint8Array): boolean {
  return name.length > nameBytesMax;
}

/** Pax names must be UTF-8. Other long names use GNU's header, which bsdtar reads as well. */
function gnuLongName(typeFlag: "L" | "K", name: Uint8Array): readonly Uint8Array[] {
  if (!isLong(name) || isUtf8(name)) return [];
  return [extendedHeader(typeFlag, Buffer.concat([name, Buffer.alloc(1)]))];
}

/** The zeros that fill the last block of an entry. They are shared, so do not change them. */
export function padding(sizeBytes: number): Uint8Array {
  return zeros.subarray(0, paddingBytes(sizeBytes));
}

export function paddingBytes(sizeBytes: number): number {
  return (blockBytes - (sizeBytes % blockBytes)) % blockBytes;
}

function extendedHeader(typeFlag: string, content: Uint8Array): Uint8Array {
  const name = Buffer.from(typeFlag === "x" ? "PaxHeader" : "././@LongLink");
  const sizeBytes = content.length;
  const header = block({ name, linkName: noBytes, sizeBytes, typeFlag, mode: 0o644 });
  return Buffer.concat([header, content, padding(content.length)]);
}

/** `LENGTH KEY=VALUE\n`, where the length counts its own digits. */
function extendedRecord(key: string, value: Uint8Array): Uint8Array {
  const rest = Buffer.concat([Buffer.from(` ${key}=`), value, Buffer.from("\n")]);
  let length = rest.length;
  while (String(length).length + rest.length !== length) {
    length = String(length).length + rest.length;
  }
  return Buffer.concat([Buffer.from(String(length)), rest]);
}

function block({ name, mode, sizeBytes, typeFlag, linkName, modifiedAt }: Fields): Uint8Array {
  const seconds = modifiedAt === undefined ? undatedSeconds : Math.floor(modifiedAt / 1_000);
  const header = Buffer.allocUnsafe(blockBytes).fill(0);
  header.set(isLong(name) ? name.subarray(0, nameBytesMax) : name, 0);
  setOctal(header, 100, 7, mode);
  setOctal(header, 108, 7, 0);
  setOctal(header, 116, 7, 0);
  setOctal(header, 124, 11, Math.min(sizeBytes, numberMax));
  setOctal(header, 136, 11, Math.min(seconds, numberMax));
  header[156] = typeFlag.charCodeAt(0);
  header.set(isLong(linkName) ? linkName.subarray(0, nameBytesMax) : linkName, 157);
  header.set(magic, 257);
  setOctal(header, 148, 6, checksumOf(header));
  header[155] = space;
  return header;
}

/** The checksum's own field counts as spaces. */
export function checksumOf(header: Uint8Array): number {
  let sum = 8 * space;
  for (let at = 0; at < 148; at += 1) sum += header[at] ?? 0;
  for (let at = 156; at < blockBytes; at += 1) sum += header[at] ?? 0;
  return sum;
}

/** Avoids strings, because a tree needs six of these numbers for each file. */
function setOctal(header: Uint8Array, start: number, digits: number, value: number): void {
  for (let at = start + digits - 1, rest = value; at >= start; at -= 1) {
    header[at] = digitZero + (rest & 7);
    rest = Math.floor(rest / 8);
  }
}
