const units = ["B", "KB", "MB", "GB", "TB", "PB"] as const;

/** Formats a size in decimal units: `812 B`, `3.4 MB`, `50 GB`. */
export function bytesText(bytes: number): string {
  const power = bytes < 1_000 ? 0 : Math.floor(Math.log10(bytes) / 3);
  const value = bytes / 1_000 ** power;
  const isWhole = power === 0 || value >= 20;
  return `${isWhole ? Math.floor(value) : value.toFixed(1)} ${units[power] ?? ""}`;
}

/** Always returns a copy. */
export function joinChunks(chunks: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(chunks.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const chunk of chunks) {
    whole.set(chunk, offset);
    offset += chunk.length;
  }
  return whole;
}

/** Concatenates two buffers, without copying if either is empty. */
export function joined(before: Uint8Array, after: Uint8Array): Uint8Array {
  if (before.length === 0) return after;
  return after.length === 0 ? before : joinChunks([before, after]);
}

export async function* skipBytes(
  chunks: AsyncIterable<Uint8Array>,
  start = 0,
): AsyncGenerator<Uint8Array> {
  let remaining = start;
  for await (const chunk of chunks) {
    if (remaining < chunk.length) yield chunk.subarray(remaining);
    remaining = Math.max(0, remaining - chunk.length);
  }
}
