// The shape by which readers of a log find a `BLANKET_TASK_TOKEN`.

export const tokenPrefix = "blanket_task_";

/** The prefix, the task's id and the attempt, and then as much of the secret as there is. */
export const tokenShape = /(blanket_task_[0-9a-f-]{36}_\d{1,9}_)[0-9a-f*]{1,64}/;

/** A reader must mask this many bytes before those that it wants. */
export const tokenBytesMax = tokenPrefix.length + 36 + 1 + 9 + 1 + 64;

/** The part of a log that decides `afterTokenAt`. The end is exclusive. */
export function rangeAround(offset: number): readonly [number, number] {
  return [Math.max(0, offset - tokenBytesMax), offset + tokenBytesMax];
}

/**
 * Where a cut can end instead of at `offset`, so that it leaves no secret without its prefix.
 * `around` has the bytes of `rangeAround`.
 */
export function afterTokenAt(offset: number, around: Uint8Array): number {
  const [start] = rangeAround(offset);
  const tokens = String.fromCodePoint(...around).matchAll(new RegExp(tokenShape, "g"));
  const ends = Array.from(tokens, ({ 0: token, index }) =>
    start + index < offset ? start + index + token.length : offset,
  );
  return Math.max(offset, ...ends);
}
