/** A part in the middle of a log that was freed; offsets behind it stay as they were. */
export interface LogHole {
  /** Offset of the first byte that is missing. */
  readonly from: number;
  /** Offset of the first byte behind it that is there. */
  readonly to: number;
}

/** What file systems free: whole blocks of this, or of a part of it. */
const blockBytes = 64 * 1024;

/**
 * The hole that a log of this size should have, given the one that it has; undefined where what is
 * left takes no more than `bytesMax`. A quarter of that stays at the beginning, where it is said
 * what a task is about, and half at the end; the rest is room to grow, so that holes are made
 * seldom.
 */
export function holeFor(
  sizeBytes: number,
  hole: LogHole | undefined,
  bytesMax: number,
): LogHole | undefined {
  if (leftBytes(sizeBytes, hole) <= bytesMax) return undefined;
  const from = hole?.from ?? wholeBlocks(bytesMax / 4);
  const to = wholeBlocks(sizeBytes - bytesMax / 2);
  return to > (hole?.to ?? from) ? { from, to } : undefined;
}

/** What a log takes on the disk. */
export function leftBytes(sizeBytes: number, hole: LogHole | undefined): number {
  return hole === undefined ? sizeBytes : sizeBytes - (hole.to - hole.from);
}

/** The line that readers see in its place. */
export function holeText({ from, to }: LogHole): string {
  return `[cut: ${to - from} bytes, since the log was longer than it may be]`;
}

function wholeBlocks(bytes: number): number {
  return Math.floor(bytes / blockBytes) * blockBytes;
}
