import { limits } from "../limits.ts";

/** A range punched out of the middle of a log file. Offsets after it do not change. */
export interface LogHole {
  /** Offset of the first missing byte. */
  readonly from: number;
  /** Offset of the first byte after the hole. */
  readonly to: number;
  /** The range is not a real hole: only the tail that a second node keeps is available. */
  readonly isTailOnly?: true;
}

/** File systems free whole blocks, and their block size divides this. */
const blockBytes = 64 * 1024;

/**
 * The hole that a log of this size needs, given its current one. Undefined if the log fits in
 * `bytesMax`. A quarter of `bytesMax` is kept at the start, which usually shows what the task is
 * doing, and half at the end. The rest is room to grow, so that holes are rarely punched.
 */
export function holeFor(
  sizeBytes: number,
  hole: LogHole | undefined,
  bytesMax: number,
): LogHole | undefined {
  if (leftBytes(sizeBytes, hole) <= bytesMax) return undefined;
  const from = hole?.from ?? headBytes(bytesMax);
  const to = wholeBlocks(sizeBytes - bytesMax / 2);
  return to > (hole?.to ?? from) ? { from, to } : undefined;
}

/**
 * The limit of an attempt's logs if none is configured. The free space shrinks as they grow, so
 * `largeLogs` of them together take at most half of it.
 */
export function defaultLogBytesMax(freeBytes: number, largeLogs: number): number {
  const share = freeBytes / Math.max(limits.logDiskParts, largeLogs);
  return Math.max(limits.logBytesMaxMin, Math.floor(share));
}

/** Each of two logs may use the space that the other does not, and always at least half. */
export function shareBeside(otherBytes: number, bytesMax: number): number {
  return Math.max(bytesMax / 2, bytesMax - otherBytes);
}

/** The bytes that a log keeps before its hole. */
export function headBytes(bytesMax: number): number {
  return wholeBlocks(bytesMax / 4);
}

/** The log's size on disk. */
export function leftBytes(sizeBytes: number, hole: LogHole | undefined): number {
  return hole === undefined ? sizeBytes : sizeBytes - (hole.to - hole.from);
}

/** The marker line that readers see in place of the hole. */
export function holeText({ from, to, isTailOnly }: LogHole): string {
  const why = isTailOnly
    ? "only the end of the log is available"
    : "the log exceeded its size limit";
  return `[cut: ${to - from} bytes, because ${why}]`;
}

function wholeBlocks(bytes: number): number {
  return Math.floor(bytes / blockBytes) * blockBytes;
}
