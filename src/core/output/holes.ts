// A writer leaves out the blocks that are all zeros, so that a sparse file stays sparse.

/** The block size of common file systems. A smaller hole would save nothing. */
const blockBytes = 4_096;

export interface Piece {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** The parts of a piece that must be written. The file's size must be set separately. */
export function withoutZeros({ offset, bytes }: Piece): readonly Piece[] {
  const pieces: Piece[] = [];
  let start = 0;
  for (let at = 0; at < bytes.length;) {
    const end = Math.min(bytes.length, at + blockBytes - ((offset + at) % blockBytes));
    if (isZero(bytes, at, end)) {
      if (start < at) pieces.push({ offset: offset + start, bytes: bytes.subarray(start, at) });
      start = end;
    }
    at = end;
  }
  if (start < bytes.length) pieces.push({ offset: offset + start, bytes: bytes.subarray(start) });
  return pieces;
}

export function isZero(bytes: Uint8Array, start = 0, end = bytes.length): boolean {
  let at = start;
  while (at < end && bytes[at] === 0) at += 1;
  return at === end;
}

/** Whether a file takes less space than its size. `copyFile` would fill its holes. */
export function isSparse(stats: { readonly blocks: number; readonly size: number }): boolean {
  return stats.blocks * 512 + blockBytes <= stats.size;
}
